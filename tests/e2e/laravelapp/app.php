<?php
// A site with Laravel's usual middleware for pages, as a router script for `php -S`. The test writes the files of
// docs/login-cookies.md to the working directory, which also gets the sessions.

require 'Illuminate/autoload.php';

use Illuminate\Auth\GenericUser;
use Illuminate\Http\Request;
use Illuminate\Support\Facades\{Auth, Route};

class Kernel extends Illuminate\Foundation\Http\Kernel
{
    protected $bootstrappers = [Illuminate\Foundation\Bootstrap\BootProviders::class];

    protected $middlewareGroups = ['web' => [
        Illuminate\Cookie\Middleware\EncryptCookies::class,
        Illuminate\Cookie\Middleware\AddQueuedCookiesToResponse::class,
        Illuminate\Session\Middleware\StartSession::class,
        Illuminate\Session\Middleware\AuthenticateSession::class,
        Illuminate\View\Middleware\ShareErrorsFromSession::class,
        Illuminate\Foundation\Http\Middleware\VerifyCsrfToken::class,
    ]];
}

// The only user. Her password's hash is in a file, so that a request can change it.
class Users extends Illuminate\Auth\DatabaseUserProvider
{
    public function __construct() {}

    public function retrieveById($id)
    {
        $password = is_file('password') ? file_get_contents('password') : 'first';

        return new GenericUser(['id' => 'ana', 'password' => $password, 'remember_token' => 'token']);
    }

    public function retrieveByToken($id, $token)
    {
        return $token === 'token' ? $this->retrieveById($id) : null;
    }
}

$app = new Illuminate\Foundation\Application(getcwd());
Illuminate\Support\Facades\Facade::setFacadeApplication($app);
$app->instance('env', 'production');
$app->singleton(Illuminate\Contracts\Debug\ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
$app->instance('config', new Illuminate\Config\Repository([
    'app' => ['key' => str_repeat('k', 32), 'cipher' => 'AES-256-CBC'],
    'auth' => [
        'defaults' => ['guard' => 'web'],
        'guards' => ['web' => ['driver' => 'session', 'provider' => 'users']],
        'providers' => ['users' => ['driver' => 'ana']],
    ],
    'logging' => ['default' => 'stderr', 'channels' => ['stderr' => ['driver' => 'errorlog']]],
    'session' => [
        'driver' => 'file', 'files' => getcwd().'/sessions', 'lifetime' => 120, 'expire_on_close' => false,
        'lottery' => [0, 100], 'cookie' => 'myapp-session', 'path' => '/', 'domain' => null, 'secure' => false,
    ],
    'view' => ['paths' => [], 'compiled' => getcwd()],
]));

foreach (['Auth', 'Cache', 'Cookie', 'Encryption', 'Filesystem', 'Session', 'View'] as $name) {
    $app->register("Illuminate\\$name\\{$name}ServiceProvider");
}

$app->booted(function () {
    Auth::provider('ana', fn () => new Users);

    Route::middleware('web')->group(function () {
        Route::get('/login', function (Request $request) {
            Auth::loginUsingId('ana', $request->has('remember'));
        });
        Route::get('/password', fn () => (string) file_put_contents('password', 'second'));
        Route::get('/save', fn () => session()->flash('status', 'Saved'));
        Route::get('/page', fn () => implode(' ', [Auth::id(), session('status'), parse_url(url()->previous(), PHP_URL_PATH)]));

        require getcwd().'/routes/web.php';
    });
});

$kernel = new Kernel($app, $app['router']);
$request = Request::capture();
$response = $kernel->handle($request)->send();
$kernel->terminate($request, $response);
