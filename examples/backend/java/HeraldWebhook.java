import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

public final class HeraldWebhook {
  public static boolean verify(String secret, String id, String timestamp,
      String signatures, byte[] body) throws GeneralSecurityException {
    if (timestamp == null || signatures == null) return false;
    if (!timestamp.matches("[0-9]{1,12}")) return false;

    long age = Instant.now().getEpochSecond() - Long.parseLong(timestamp);
    if (Math.abs(age) > 300) return false;

    var key = Base64.getDecoder().decode(secret.replace("whsec_", ""));
    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    mac.update((id + "." + timestamp + ".").getBytes(UTF_8));
    var digest = Base64.getEncoder().encodeToString(mac.doFinal(body));
    var expected = ("v1," + digest).getBytes(UTF_8);

    for (var signature : signatures.split(" ")) {
      if (MessageDigest.isEqual(expected, signature.getBytes(UTF_8))) {
        return true;
      }
    }
    return false;
  }
}
