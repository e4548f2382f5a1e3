<?php

function herald_notify(
    string $url,
    string $apiKey,
    string $idempotencyKey,
    array $notification,
): array {
    $curl = curl_init("$url/notify");
    curl_setopt_array($curl, [
        CURLOPT_POSTFIELDS => json_encode(
            $notification,
            JSON_THROW_ON_ERROR | JSON_UNESCAPED_UNICODE,
        ),
        CURLOPT_HTTPHEADER => [
            "Authorization: Bearer $apiKey",
            'Content-Type: application/json',
            'Idempotency-Key: ' . rawurlencode($idempotencyKey),
        ],
        CURLOPT_RETURNTRANSFER => true,
        CURLOPT_TIMEOUT => 10,
    ]);

    for ($attempt = 1; ; $attempt++) {
        $body = curl_exec($curl);
        $status = curl_getinfo($curl, CURLINFO_RESPONSE_CODE);
        if ($body !== false && $status >= 200 && $status < 300) {
            return json_decode($body, true, flags: JSON_THROW_ON_ERROR);
        }

        $temporary = $body === false || $status === 429 || $status >= 500
            || ($status === 409
                && str_contains($body, '"idempotency_in_progress"'));
        if (!$temporary || $attempt === 6) {
            $reason = $body === false ? curl_error($curl) : "$status $body";
            throw new RuntimeException("Herald: $reason");
        }

        $retryAfter = curl_getinfo($curl, CURLINFO_RETRY_AFTER);
        sleep($retryAfter ?: 2 ** ($attempt - 1));
    }
}
