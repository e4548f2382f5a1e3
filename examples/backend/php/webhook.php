<?php

function herald_verify(
    string $secret,
    ?string $id,
    ?string $timestamp,
    ?string $signatures,
    string $body,
): bool {
    if (abs(time() - (int) $timestamp) > 300) {
        return false;
    }

    $key = base64_decode(substr($secret, strlen('whsec_')));
    if (!$key) {
        throw new InvalidArgumentException('The webhook secret is empty');
    }

    $mac = hash_hmac('sha256', "$id.$timestamp.$body", $key, true);
    $expected = 'v1,' . base64_encode($mac);

    foreach (explode(' ', $signatures ?? '') as $signature) {
        if (hash_equals($expected, $signature)) {
            return true;
        }
    }
    return false;
}
