# docs/operating/deploying.md explains how to build the image and how to update.
# Create the key and the tokens first:
#   head -c 32 /dev/urandom > cluster.key
#   for name in http metrics; do openssl rand -hex 32 > $name.token; done
#   kubectl create secret generic store --from-file={cluster.key,http.token,metrics.token}
# Once all pods run, start a new cluster. No pod is ready before that:
#   kubectl exec store-0 -- nodectl --admin 127.0.0.1:9080 bootstrap
apiVersion: v1
kind: Service
metadata:
  name: store
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: store}
  ports:
    - {name: nodes, port: 7000}
    - {name: http, port: 8080}
---
# Callers use this service. It routes to ready nodes only.
apiVersion: v1
kind: Service
metadata:
  name: store-http
spec:
  selector: {app: store}
  ports:
    - {name: http, port: 80, targetPort: 8080}
---
# Evictions stop one pod at a time, and only while all other pods are ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: store
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: store}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: store
spec:
  serviceName: store
  replicas: 3
  # All nodes start at once. A majority of them must run before any of them is ready, so the
  # default OrderedReady would wait forever.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update stops a pod even while another pod is down. So update by evicting
  # the pods. The null removes the default of an existing StatefulSet, which OnDelete does not allow.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  selector:
    matchLabels: {app: store}
  template:
    metadata:
      labels: {app: store}
    spec:
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      # Pods share a zone or a host only if they must, for example because their volumes are there.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: store}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: store}
      containers:
        - name: node
          image: understudy-node:0.12.0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          # The node holds the whole table in memory, so raise the request with the size of the data.
          resources:
            requests: {cpu: 250m, memory: 512Mi}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # Kubernetes 1.35 and later copy this label from the host. Without it, the zone is empty.
            - name: POD_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
          # --expect is the number of replicas at the first start. Keep it when you scale. The seeds
          # name each of these first pods, so that later pods never found a second cluster without
          # them. --advertise gives the other nodes the pod's DNS name, because its IP address
          # changes with every restart.
          #
          # All DNS names are complete and end with a dot. While a pod is replaced, the resolver would
          # look up a shorter name outside the cluster, where .store is a public domain.
          command:
            - /bin/sh
            - -c
            - >-
              exec understudy-node --name "$POD_NAME" --zone "$POD_ZONE" --expect 3 --listen 0.0.0.0:7000
              --seed "store.$POD_NAMESPACE.svc.cluster.local.:7000"
              --seed "store-0.store.$POD_NAMESPACE.svc.cluster.local.:7000"
              --seed "store-1.store.$POD_NAMESPACE.svc.cluster.local.:7000"
              --seed "store-2.store.$POD_NAMESPACE.svc.cluster.local.:7000"
              --advertise "$POD_NAME.store.$POD_NAMESPACE.svc.cluster.local.:7000"
              --cluster-key /etc/understudy/cluster.key --data /var/lib/understudy
              --http 0.0.0.0:8080 --http-token-file /etc/understudy/http.token
              --admin 127.0.0.1:9080 --admin-read-token-file /etc/understudy/metrics.token
          ports:
            - {name: nodes, containerPort: 7000}
            - {name: http, containerPort: 8080}
          livenessProbe:
            httpGet: {path: /livez, port: http}
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
          volumeMounts:
            - {name: data, mountPath: /var/lib/understudy}
            - {name: key, mountPath: /etc/understudy, readOnly: true}
            - {name: restore, mountPath: /var/lib/understudy-restore}
      volumes:
        - name: key
          secret: {secretName: store, defaultMode: 0440}
        # Receives a backup for the steps in docs/operating/backups.md.
        - name: restore
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
