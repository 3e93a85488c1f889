# Images of agent and server. ops/package puts this file beside the programs; there:
#   docker build --target server -t holdfast-server:VERSION .
#   docker build --target agent -t holdfast-agent:VERSION .
# BASE needs glibc, the locale C.UTF-8 and a shell.
ARG BASE=debian:12-slim

# As root: it reads, and restores, every file with its owner and mode.
FROM $BASE AS agent
COPY holdfast-agent /opt/holdfast-agent
ENV PATH=/opt/holdfast-agent/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENTRYPOINT ["holdfast-agent"]
CMD ["--help"]

FROM $BASE AS server
RUN echo 'holdfast:x:6543:6543:Holdfast node:/nonexistent:/usr/sbin/nologin' >>/etc/passwd \
    && echo 'holdfast:x:6543:' >>/etc/group \
    && install -d -m 700 -o holdfast -g holdfast /srv/holdfast
COPY holdfast /opt/holdfast
ENV PATH=/opt/holdfast/bin:/usr/sbin:/usr/bin:/sbin:/bin
USER 6543:6543
ENTRYPOINT ["holdfast"]
CMD ["--help"]
