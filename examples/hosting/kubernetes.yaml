apiVersion: v1
kind: ConfigMap
metadata: { name: sutra }
data:
  sutra.yaml: |
    sutra:
      # Every request needs a key or a token.
      auth.mode: required
      # This variable holds the first administrator's key.
      admin.api-key: env:ADMIN_API_KEY
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: sutra }
spec:
  replicas: 2
  selector: { matchLabels: { app: sutra } }
  template:
    metadata: { labels: { app: sutra } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      volumes: [{ name: settings, configMap: { name: sutra } }]
      initContainers:
        - name: migrate
          image: registry.example.com/sutra:1
          args: [db, migrate]
          env:
            - { name: SUTRA_DATASOURCE_SCHEMA, value: sutra }
            - { name: SUTRA_DATASOURCE_URL, valueFrom: { secretKeyRef: { name: sutra, key: owner-url } } }
          securityContext:
            { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      containers:
        - name: sutra
          image: registry.example.com/sutra:1
          ports: [{ name: http, containerPort: 8080 }]
          volumeMounts: [{ name: settings, mountPath: /etc/sutra, readOnly: true }]
          env:
            - { name: SUTRA_CONFIG, value: /etc/sutra/sutra.yaml }
            - { name: SUTRA_DATASOURCE_SCHEMA, value: sutra }
            - { name: SUTRA_DATASOURCE_URL, valueFrom: { secretKeyRef: { name: sutra, key: app-url } } }
            - { name: SUTRA_HTTP_HOST, value: '::' }
            # The engine listens on every address, so it needs a key even with the sutra.yaml of a project.
            - { name: SUTRA_AUTH_MODE, value: required }
            - { name: SUTRA_ADMIN_API_KEY, value: 'env:ADMIN_API_KEY' }
            - { name: ADMIN_API_KEY, valueFrom: { secretKeyRef: { name: sutra, key: admin-key } } }
          resources:
            requests: { cpu: '1', memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext:
            { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          startupProbe:
            { httpGet: { path: /sutra/health/live, port: http }, periodSeconds: 2, failureThreshold: 60 }
          livenessProbe: { httpGet: { path: /sutra/health/live, port: http }, timeoutSeconds: 5 }
          readinessProbe:
            { httpGet: { path: /sutra/health/ready, port: http }, periodSeconds: 5, timeoutSeconds: 3 }
          # Endpoints need a moment to drop the pod.
          lifecycle: { preStop: { exec: { command: [sleep, '5'] } } }
---
apiVersion: v1
kind: Service
metadata: { name: sutra }
spec:
  selector: { app: sutra }
  ipFamilyPolicy: PreferDualStack
  ports: [{ name: http, port: 8080, targetPort: http }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: sutra }
spec:
  maxUnavailable: 1
  # No replica is ready while the database is down, which must not block the draining of a node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: { matchLabels: { app: sutra } }
