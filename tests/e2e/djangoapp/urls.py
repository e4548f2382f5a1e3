"""Login and logout. The test appends docs/login-cookies.md."""

import json

from django.contrib import auth
from django.contrib.sessions.models import Session
from django.http import HttpResponse
from django.urls import path


def log_in(request):
    user = auth.authenticate(request, **json.loads(request.body))
    auth.login(request, user)
    return HttpResponse(json.dumps({"user": {"id": str(user.pk)}}))


def log_out(request):
    auth.logout(request)
    return HttpResponse()


def stored(request):
    return HttpResponse(str(list(Session.objects.values_list())))


urlpatterns = [path("login", log_in), path("logout", log_out), path("stored", stored)]
