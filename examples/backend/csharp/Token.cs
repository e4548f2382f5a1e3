using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

public static class HeraldToken
{
    public static string Sign(string keyId, string secret, string userId)
    {
        var iat = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var header = EncodeJson(new { alg = "HS256", kid = keyId });
        var claims = EncodeJson(new { sub = userId, iat, exp = iat + 3600 });
        var signature = HMACSHA256.HashData(
            Encoding.UTF8.GetBytes(secret),
            Encoding.UTF8.GetBytes($"{header}.{claims}"));

        return $"{header}.{claims}.{Encode(signature)}";
    }

    static string EncodeJson(object value) =>
        Encode(JsonSerializer.SerializeToUtf8Bytes(value));

    static string Encode(byte[] bytes) => Convert.ToBase64String(bytes)
        .Replace('+', '-').Replace('/', '_').TrimEnd('=');
}
