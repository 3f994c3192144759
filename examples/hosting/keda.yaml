# Scales workers that run ten tasks each by the backlog of their channel.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: mailer }
spec:
  scaleTargetRef: { name: mailer }
  minReplicaCount: 0
  triggers:
    - type: metrics-api
      metadata:
        # KEDA asks from its own namespace. Replace `default` with the engine's.
        url: http://sutra.default.svc:8080/sutra/backlog?channel=mail
        # This leaves out the tasks that no worker would get, because of a pause, an open circuit or a limit.
        valueLocation: runnable
        targetValue: '10'
        authMode: bearer
      authenticationRef: { name: sutra-viewer }
---
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata: { name: sutra-viewer }
spec:
  # The secret holds the key of a principal with the role viewer.
  secretTargetRef: [{ parameter: token, name: sutra-viewer, key: token }]
