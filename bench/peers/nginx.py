"""The system's own nginx."""
import subprocess

from core.peers import Peer
from core.requests import random_text


class Nginx(Peer):
    """One worker that returns fixed bytes and writes no log. Of several, the first is a proxy for the others."""
    name, program = "nginx", "nginx"
    BODY_BYTES = 500  # about those of a reminder

    @classmethod
    def version(cls) -> str:
        return subprocess.run(["nginx", "-v"], capture_output=True, text=True).stderr.split("/")[-1].strip()

    @classmethod
    def setup(cls) -> list[str]:
        return ["HTTP/1.1", "stores and logs nothing", ""]

    def command(self, i: int) -> list[str]:
        upstream, location = "", f"default_type application/json; return 200 '{random_text(self.BODY_BYTES)}';"
        if i == 0 and self.count > 1:
            others = " ".join(f"server 127.0.0.1:{port};" for port in self.ports[1:])
            upstream = f"upstream others {{ least_conn; {others} keepalive 64; keepalive_requests 1000000000; }}"
            location = 'proxy_pass http://others; proxy_http_version 1.1; proxy_set_header Connection "";'
        folders = " ".join(f"{name}_temp_path {self.dir};"
                           for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        path = self.dir / f"{i}.conf"
        path.write_text(f"""master_process off; daemon off; pid {path}.pid; error_log stderr;
            events {{ worker_connections 1024; }}
            http {{ access_log off; keepalive_requests 1000000000; {folders} {upstream}
                    server {{ listen 127.0.0.1:{self.ports[i]}; location / {{ {location} }} }} }}""")
        return ["nginx", "-c", str(path), "-p", str(self.dir)]
