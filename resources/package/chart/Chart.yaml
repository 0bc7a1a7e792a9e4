apiVersion: v2
name: px
description: A private Positivity Exchange chat server on one, three or five machines
version: 0.14.0
appVersion: 0.14.0
kubeVersion: '>=1.27.0-0'
