using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

public class HeraldClient(string url, string apiKey)
{
    static readonly HttpClient Http =
        new() { Timeout = TimeSpan.FromSeconds(10) };

    // By default, each letter that isn't ASCII would take six bytes.
    static readonly JsonSerializerOptions Unescaped =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public async Task<JsonElement> NotifyAsync(
        string idempotencyKey, object notification)
    {
        var json = JsonSerializer.Serialize(notification, Unescaped);
        var key = Uri.EscapeDataString(idempotencyKey);

        for (var attempt = 1; ; attempt++)
        {
            var backoff = TimeSpan.FromSeconds(1 << (attempt - 1));
            using var request =
                new HttpRequestMessage(HttpMethod.Post, $"{url}/notify");
            request.Headers.Add("Authorization", $"Bearer {apiKey}");
            request.Headers.Add("Idempotency-Key", key);
            request.Content =
                new StringContent(json, Encoding.UTF8, "application/json");

            try
            {
                using var response = await Http.SendAsync(request);
                var status = (int)response.StatusCode;
                var body = await response.Content.ReadAsStringAsync();
                if (response.IsSuccessStatusCode)
                    return JsonSerializer.Deserialize<JsonElement>(body);

                var temporary = status is 429 or >= 500 || (status == 409
                    && body.Contains("\"idempotency_in_progress\""));
                if (!temporary || attempt == 6)
                    throw new InvalidOperationException(
                        $"Herald: {status} {body}");

                await Task.Delay(
                    response.Headers.RetryAfter?.Delta ?? backoff);
            }
            catch (Exception error) when (attempt < 6
                && error is HttpRequestException or TaskCanceledException)
            {
                await Task.Delay(backoff);
            }
        }
    }
}
