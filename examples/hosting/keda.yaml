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
        url: http://sutra:8080/sutra/backlog?channel=mail
        valueLocation: total
        targetValue: '10'
        authMode: bearer
      authenticationRef: { name: sutra-viewer } # a TriggerAuthentication whose parameter `token` is a viewer's key
