require 'json'
require 'net/http'
require 'openssl'

NETWORK_ERRORS = [
  IOError, SocketError, SystemCallError, Timeout::Error,
  Net::HTTPBadResponse, OpenSSL::SSL::SSLError
].freeze

def herald_notify(url, api_key, idempotency_key, notification)
  uri = URI("#{url}/notify")
  body = JSON.generate(notification)
  key = URI.encode_www_form_component(idempotency_key).gsub('+', '%20')
  headers = {
    'Authorization' => "Bearer #{api_key}",
    'Content-Type' => 'application/json',
    'Idempotency-Key' => key
  }

  http = Net::HTTP.new(uri.hostname, uri.port)
  http.use_ssl = uri.scheme == 'https'
  http.open_timeout = http.read_timeout = http.write_timeout = 10

  1.upto(6) do |attempt|
    backoff = 2**(attempt - 1)
    response = http.post(uri.path, body, headers)
    status = response.code.to_i
    return JSON.parse(response.body) if status.between?(200, 299)

    in_progress = response.body.include?('"idempotency_in_progress"')
    temporary = status == 429 || status >= 500 ||
                (status == 409 && in_progress)
    raise "Herald: #{status} #{response.body}" if !temporary || attempt == 6

    sleep(Integer(response['Retry-After'], exception: false) || backoff)
  rescue *NETWORK_ERRORS
    raise if attempt == 6

    sleep(backoff)
  end
end
