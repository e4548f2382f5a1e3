<?php

function herald_token(string $keyId, string $secret, string $userId): string
{
    $encode = fn (string $bytes) =>
        rtrim(strtr(base64_encode($bytes), '+/', '-_'), '=');

    $header = json_encode(['alg' => 'HS256', 'kid' => $keyId]);
    $claims = json_encode(
        ['sub' => $userId, 'iat' => time(), 'exp' => time() + 3600]
    );
    $signed = $encode($header) . '.' . $encode($claims);
    $signature = hash_hmac('sha256', $signed, $secret, true);

    return $signed . '.' . $encode($signature);
}
