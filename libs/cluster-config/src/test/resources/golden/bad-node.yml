node: Node One
site: moon
roles: [backup-server, catalog-server, storage, butler, storage]
mbr: nothing.json
identity: nowhere
storageIdentity: [x]
data: mbr.json
sede: resources.json
listen:
  host: 0.0.0.0
  rest: 99999
  raft: 8443
  site: 8443
  port: 1
devices: [127.10.11.45, 127.10.11.456]
data: again
catalog:
  name: main
  database: oracle
  url: jdbc:mysql://x
raft:
  electionMinMillis: 900
  electionMaxMillis: 500
replication: soon
