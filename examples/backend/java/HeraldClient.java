import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

public record HeraldClient(String url, String apiKey) {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  public String send(String idempotencyKey, String json)
      throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(URI.create(url + "/notify"))
        .header("Authorization", "Bearer " + apiKey)
        .header("Content-Type", "application/json")
        .header("Idempotency-Key",
            URLEncoder.encode(idempotencyKey, UTF_8).replace("+", "%20"))
        .timeout(Duration.ofSeconds(10))
        .POST(BodyPublishers.ofString(json))
        .build();

    for (int attempt = 1; ; attempt++) {
      long backoff = 1L << (attempt - 1);
      HttpResponse<String> response;
      try {
        response = HTTP.send(request, BodyHandlers.ofString());
      } catch (IOException error) {
        if (attempt == 6) throw error;
        Thread.sleep(backoff * 1000);
        continue;
      }

      int status = response.statusCode();
      String body = response.body();
      if (status >= 200 && status < 300) return body;

      boolean temporary = status == 429 || status >= 500
          || status == 409 && body.contains("\"idempotency_in_progress\"");
      if (!temporary || attempt == 6) {
        throw new IOException("Herald: " + status + " " + body);
      }

      long seconds = response.headers().firstValue("Retry-After")
          .filter(value -> value.matches("[0-9]{1,9}"))
          .map(Long::parseLong)
          .orElse(backoff);
      Thread.sleep(seconds * 1000);
    }
  }
}
