apiVersion: v2
name: herald
description: A self-hosted gateway that delivers notifications to browsers and apps in real time
type: application
version: 0.14.0
# The first with preStop.sleep, without which the image would need a shell.
kubeVersion: ">= 1.30.0-0"
