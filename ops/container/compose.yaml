# Two sites and one client on one machine, to try Holdfast: see docs/packages.md. ops/package puts this file beside the
# programs, with the version in .env. There, with a passphrase in passphrase.txt:
#   docker compose up -d
#   docker compose run --rm holdfast backup demo
name: holdfast

x-server: &server
  image: holdfast-server:${HOLDFAST_VERSION:?}
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  security_opt: [no-new-privileges]

x-node: &node
  <<: *server
  command: [server, --config, /node/node.yml]
  depends_on: {init: {condition: service_completed_successfully}}
  restart: unless-stopped
  stop_grace_period: 1m
  cap_drop: [ALL]

x-operator: &operator
  <<: *server
  user: root
  environment: {HOLDFAST_CONTEXT: /srv/holdfast/operator/context.json}

x-agent: &agent
  image: holdfast-agent:${HOLDFAST_VERSION:?}
  pull_policy: never
  command: [--config, /agent/agent.json]
  depends_on: {add-client: {condition: service_completed_successfully}}
  restart: unless-stopped

services:
  # The local site: a node, and the client's agent.
  l1:
    <<: *node
    volumes: [l1:/node]
  demo:
    <<: *agent
    build: {context: ., target: agent}
    volumes: [demo:/agent, files:/files]

  # The DR site: a node, and the agent that stands in for the client.
  d1:
    <<: *node
    volumes: [d1:/node]
  demo-dr:
    <<: *agent
    volumes: [demo-dr:/agent, files-dr:/files]

  # The operator's command.
  holdfast:
    <<: *operator
    profiles: [command]
    volumes: [operator:/srv/holdfast]

  # Once: the cluster. Each node gets its own folder, and nothing of the operator's.
  init:
    <<: *operator
    build: {context: ., target: server}
    secrets: [passphrase]
    volumes: [operator:/srv/holdfast, l1:/to/l1, d1:/to/d1]
    entrypoint: [sh, -ec]
    command:
      - |
        cd /srv/holdfast
        [ -f mbr.json ] || holdfast init /srv/holdfast --name demo --local l1 --dr d1 --passphrase-file /run/secrets/passphrase
        for node in $$(ls nodes); do
            cp -a nodes/$$node/. /to/$$node
            chown -R holdfast:holdfast /to/$$node
            rm -r nodes/$$node
        done

  # Once: the client, and a few files for it.
  add-client:
    <<: *operator
    depends_on: [l1, d1]
    volumes: [operator:/srv/holdfast, demo:/to/local, demo-dr:/to/dr, files:/files]
    entrypoint: [sh, -ec]
    command:
      - |
        cd /srv/holdfast
        [ ! -f /to/dr/agent.json ] || exit 0
        timeout 300 sh -c 'until holdfast status --json | grep -q \"SYNC\"; do sleep 5; done'
        holdfast client add demo --address demo:3456 --dr-address demo-dr:3456 --critical --source /files
        cp -r /opt/holdfast/share/doc/. /files
        mv agents/demo-local/* /to/local
        mv agents/demo-dr/* /to/dr

secrets:
  passphrase: {file: "${HOLDFAST_PASSPHRASE_FILE:-passphrase.txt}"}

volumes: {operator: {}, l1: {}, d1: {}, demo: {}, demo-dr: {}, files: {}, files-dr: {}}
