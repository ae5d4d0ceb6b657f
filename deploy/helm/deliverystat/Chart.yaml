apiVersion: v2
name: deliverystat
description: How many deliveries are in which state right now, exact at a stated position of the input.
type: application
version: 0.13.0-dev
appVersion: 0.13.0-dev
kubeVersion: ">=1.27.0-0" # unhealthyPodEvictionPolicy, persistentVolumeClaimRetentionPolicy
keywords: [kafka, deliveries, prometheus]
