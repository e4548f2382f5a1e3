using System.Security.Cryptography;
using System.Text;

public static class HeraldWebhook
{
    public static bool Verify(string secret, string? id, string? timestamp,
        string? signatures, byte[] body)
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        if (!long.TryParse(timestamp, out var sent)) return false;
        if (sent < now - 300 || sent > now + 300) return false;

        var key = Convert.FromBase64String(secret.Replace("whsec_", ""));
        if (key.Length == 0)
            throw new ArgumentException("The webhook secret is empty");

        var prefix = Encoding.UTF8.GetBytes($"{id}.{timestamp}.");
        byte[] signed = [.. prefix, .. body];
        var mac = Convert.ToBase64String(HMACSHA256.HashData(key, signed));
        var expected = Encoding.UTF8.GetBytes($"v1,{mac}");

        return (signatures ?? "").Split(' ').Any(signature =>
            CryptographicOperations.FixedTimeEquals(
                expected, Encoding.UTF8.GetBytes(signature)));
    }
}
