require 'openssl'

def herald_verify(secret, id, timestamp, signatures, body)
  return false if (Time.now.to_i - timestamp.to_i).abs > 300

  key = secret.delete_prefix('whsec_').unpack1('m')
  raise ArgumentError, 'The webhook secret is empty' if key.empty?

  signed = "#{id}.#{timestamp}.".b + body.b
  mac = OpenSSL::HMAC.digest('SHA256', key, signed)
  expected = "v1,#{[mac].pack('m0')}"

  signatures.to_s.b.split.any? do |signature|
    OpenSSL.secure_compare(expected, signature)
  end
end
