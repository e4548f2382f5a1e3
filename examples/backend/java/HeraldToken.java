import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

public final class HeraldToken {
  public static String sign(String keyId, String secret, String userId)
      throws GeneralSecurityException {
    long now = Instant.now().getEpochSecond();
    var header = "{\"alg\":\"HS256\",\"kid\":" + quote(keyId) + "}";
    var claims = "{\"sub\":" + quote(userId)
        + ",\"iat\":" + now + ",\"exp\":" + (now + 3600) + "}";
    var signed = encode(header.getBytes(UTF_8))
        + "." + encode(claims.getBytes(UTF_8));

    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(secret.getBytes(UTF_8), "HmacSHA256"));
    return signed + "." + encode(mac.doFinal(signed.getBytes(UTF_8)));
  }

  // This is enough for a user ID, which has no control characters.
  private static String quote(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  private static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
