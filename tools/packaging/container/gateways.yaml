# Gateways for the cluster of kubernetes.yaml, whose number follows their CPU load. They hold no data, so an autoscaler
# may add and remove them. Send clients to the Service belfry-gateway. The autoscaler needs a metrics server.
apiVersion: v1
kind: Service
metadata:
  name: belfry-gateway-peers
  labels: {app: belfry-gateway}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: belfry-gateway}
  ports:
    - {name: peers, port: 9080}
---
apiVersion: v1
kind: Service
metadata:
  name: belfry-gateway
  labels: {app: belfry-gateway}
spec:
  selector: {app: belfry-gateway}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: belfry-gateway
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: belfry-gateway}
  minReplicas: 2
  maxReplicas: 10 # a cluster has 64 nodes at most
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: 70}
---
# Not a Deployment: a gateway that was killed stays a member until another one takes its name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: belfry-gateway
  labels: {app: belfry-gateway}
spec:
  serviceName: belfry-gateway-peers
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: belfry-gateway}
  template:
    metadata:
      labels: {app: belfry-gateway}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8080"}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: belfry-gateway}
      containers:
        - name: belfry
          image: belfry
          args:
            - serve
            - --gateway
            - --remove-on-exit
            - --data=/var/lib/belfry
            - --listen=0.0.0.0:8080
            - --peer-listen=0.0.0.0:9080
            - --join=belfry-0.belfry-peers:9080,belfry-1.belfry-peers:9080,belfry-2.belfry-peers:9080
            - --secret-file=/etc/belfry-secret/cluster.key
            - --advertise=$(POD).belfry-gateway-peers:9080
            - --zone=k8s-$(ZONE)
            - --move-after-s=900
            - --shutdown-delay-ms=5000
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - name: BELFRY_MEMORY_MIB # the request is the budget; a memory limit would also bound the page cache
              valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: 1Mi}}
          ports:
            - {name: http, containerPort: 8080}
            - {name: peers, containerPort: 9080}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: "1", memory: 512Mi} # the autoscaler's 100 %
            limits: {cpu: "2"}
          volumeMounts:
            - {name: data, mountPath: /var/lib/belfry}
            - {name: secret, mountPath: /etc/belfry-secret, readOnly: true}
      volumes:
        - name: data
          emptyDir: {}
        - name: secret
          secret: {secretName: belfry, defaultMode: 0440}
