"""Flask-Login with strong session protection. The test appends docs/login-cookies.md."""

import logging
import secrets
import sys

from flask import Flask, request
from flask.sessions import SecureCookieSession, SessionInterface
from flask_login import LoginManager, UserMixin, current_user, login_user, logout_user
from werkzeug.serving import make_server


class User(UserMixin):
    def __init__(self, name):
        self.id = name


class ServerSessions(SessionInterface):
    """Keeps sessions on the server, so that the test sees when a check saves one."""

    stored = {}
    saves = 0

    def open_session(self, app, request):
        return SecureCookieSession(self.stored.get(request.cookies.get("session"), {}))

    def save_session(self, app, session, response):
        key = request.cookies.get("session")
        if key not in self.stored:
            key = secrets.token_hex()
            response.set_cookie("session", key)
        self.stored[key] = dict(session)
        if session:
            ServerSessions.saves += 1


app = Flask(__name__)
app.secret_key = "only for tests"
if sys.argv[1] == "server":
    app.session_interface = ServerSessions()

logins = LoginManager(app)
logins.session_protection = "strong"
logins.user_loader(User)


@app.post("/login")
def log_in():
    login_user(User("ana"))
    return me()


@app.post("/me")
def me():
    return {"user": {"id": current_user.get_id()}}


@app.get("/stored")
def stored():
    return str(ServerSessions.saves)


@app.post("/logout")
def log_out():
    logout_user()
    return {}


def serve():
    logging.getLogger("werkzeug").disabled = True
    server = make_server("127.0.0.1", 0, app, threaded=True)
    print(server.server_port, flush=True)
    server.serve_forever()
