repositories: [{source: "git://git/demo", history: all}]
config: {ingest: {poll_remote_seconds: 2}}
