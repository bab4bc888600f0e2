apiVersion: v2
name: synap
description: A data server with keys, queues, streams and pub/sub, as one server or as shard groups with Raft.
version: 2.0.0
appVersion: 2.0.0
kubeVersion: '>=1.25.0-0'
