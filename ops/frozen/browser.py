"""A minimal browser for the forms of the console and the portal."""
import html
import re
import ssl
import urllib.parse
import urllib.request

from cluster import IDENTITY, PATIENCE_SECONDS, Failure
from sandbox import ROOT


class Browser:
    """A session of one user, who signs in with the sample's password."""

    def __init__(self, host: str, port: int, user: str) -> None:
        self.origin = f"https://{host}:{port}"
        self.path = ""
        tls = ssl.create_default_context(cafile=IDENTITY / "ca.pem")
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=tls),
            urllib.request.HTTPCookieProcessor())
        password = (ROOT / "password").read_text().strip()
        self.submit("/login", "/login", name=user, password=password)
        if self.path.startswith("/login"):
            raise Failure(f"{user} cannot sign in at {self.origin}")

    def open(self, path: str, form: bytes | None = None) -> str:
        """Returns a page; `self.path` is where its redirects have led."""
        request = urllib.request.Request(
            self.origin + path, form, {"Origin": self.origin})
        with self.opener.open(request, timeout=PATIENCE_SECONDS) as answer:
            self.path = urllib.parse.urlsplit(answer.url).path
            return str(answer.read().decode())

    def submit(self, page: str, action: str, **fields: str) -> str:
        """Posts a form of a page, with its hidden fields and `fields`."""
        pattern = f'(?s)<form[^>]* action="{re.escape(action)}".*?</form>'
        form = re.search(pattern, self.open(page))
        if not form:
            raise Failure(f"page {page} has no form {action}")
        hidden = re.findall(
            r'type="hidden" name="(\w+)" value="([^"]*)"', form[0])
        values = {name: html.unescape(value) for name, value in hidden}
        body = urllib.parse.urlencode(values | fields)
        return self.open(action, body.encode())
