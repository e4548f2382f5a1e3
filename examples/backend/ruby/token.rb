require 'json'
require 'openssl'

def herald_token(key_id, secret, user_id)
  encode = ->(bytes) { [bytes].pack('m0').tr('+/', '-_').delete('=') }

  now = Time.now.to_i
  header = JSON.generate({ alg: 'HS256', kid: key_id })
  claims = JSON.generate({ sub: user_id.to_s, iat: now, exp: now + 3600 })
  signed = "#{encode.call(header)}.#{encode.call(claims)}"
  signature = OpenSSL::HMAC.digest('SHA256', secret, signed)

  "#{signed}.#{encode.call(signature)}"
end
