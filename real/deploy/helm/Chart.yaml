apiVersion: v2
name: pawl
description: A coordination service with gap-free sequences, locks and keys
version: 0.6.0
appVersion: 0.6.0
