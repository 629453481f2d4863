apiVersion: v2
name: pawl
description: A coordination service with gap-free sequences, locks and keys
version: 0.2.0
appVersion: 0.2.0
