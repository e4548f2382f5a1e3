# A production site with Devise, behind a TLS proxy. It prints its port. The test writes the files of
# docs/login-cookies.md to the directory that the first argument names.
require "logger"
require "rails"
require "action_controller/railtie"
require "devise"
require "webrick"

# The test moves this clock forward, instead of waiting for a timeout.
module Clock
  singleton_class.attr_accessor :offset
  self.offset = 0

  def now(...) = super + Clock.offset
end
Time.singleton_class.prepend(Clock)

class Site < Rails::Application
  config.load_defaults Rails::VERSION::STRING.to_f
  config.root = ARGV.fetch(0)
  config.eager_load = false
  config.logger = Logger.new($stderr, level: :error)
  config.log_level = :error
  config.secret_key_base = "only for tests" * 8
  config.force_ssl = true
  config.action_controller.default_protect_from_forgery = false
end

Devise.setup do |config|
  config.secret_key = "only for tests"
  config.parent_controller = "ActionController::Base"
  config.timeout_in = 30.minutes
  config.extend_remember_period = true
end

# The only user, with as much of Active Record as Devise calls.
class User
  extend Devise::Models

  def self.before_validation(*) = nil
  def self.human_attribute_name(name) = name
  def self.to_adapter = self
  def self.get(_key) = (@ana ||= new)

  devise :rememberable, :timeoutable

  attr_accessor :remember_created_at

  def id = "ana"
  def to_key = [id]
  def authenticatable_salt = "salt"
  def changed? = false
  def persisted? = true
  def save(**) = true
end

Site.routes.append do
  %w[login logout page wait].each { |action| get action, to: "site##{action}" }
end

ENV["RAILS_ENV"] = Rails.env = "production"
Site.initialize!

class SiteController < ActionController::Base
  def login
    user = User.get("ana")
    user.remember_me = params.key?(:remember)
    sign_in user
    user.remember_me = false

    head :ok
  end

  def logout
    sign_out
    head :ok
  end

  def page
    render plain: current_user&.id
  end

  def wait
    Clock.offset += Integer(params[:minutes]) * 60
    head :ok
  end
end

quiet = {Logger: WEBrick::Log.new($stderr, WEBrick::Log::ERROR), AccessLog: []}
Rack::Handler::WEBrick.run(Site, Host: "127.0.0.1", Port: 0, **quiet) do |server|
  puts server[:Port]
  $stdout.flush
end
