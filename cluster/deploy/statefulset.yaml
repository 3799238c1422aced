# Three nodes with TLS, from the image of the Containerfile. The pod riftkv-0 is n1.
# Load the image into the cluster (kind load docker-image riftkv:local), or push it and edit `image`.
#   rift certs init && for n in n1 n2 n3; do rift certs node $n; done
#   kubectl create secret generic riftkv-tls --from-file=n1-tls/ca.crt $(for n in n1 n2 n3; do
#     echo --from-file=$n.crt=$n-tls/tls.crt --from-file=$n.key=$n-tls/tls.key; done)
#   kubectl apply -f statefulset.yaml
#   kubectl get pods --watch    # until all three are Running
#   kubectl exec riftkv-0 -- rift cluster init riftkv-{0,1,2}.riftkv:7001
# Each pod can read the keys of all three nodes. For one key in each pod, mount /tls by a CSI driver
# such as that of cert-manager; docs/reference/security.md lists the names that it must certify.
apiVersion: v1
kind: Service
metadata:
  name: riftkv
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # a node is ready only after it has found the others
  selector: {app: riftkv}
  ports:
    - {name: client, port: 7001}
    - {name: peer, port: 7101}
    - {name: http, port: 8001}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: riftkv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: riftkv}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: riftkv
spec:
  serviceName: riftkv
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: riftkv}
  template:
    metadata:
      labels: {app: riftkv}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      terminationGracePeriodSeconds: 600
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: riftkv}
      containers:
        - name: node
          image: riftkv:local
          imagePullPolicy: IfNotPresent
          # The links follow the secret, so a renewed certificate needs no restart.
          command:
            - sh
            - -ec
            - |
              export RIFT_NODE_ID=`expr "${POD##*-}" + 1`
              ln -sf /secret/ca.crt /tls/ca.crt
              ln -sf /secret/n$RIFT_NODE_ID.crt /tls/tls.crt
              ln -sf /secret/n$RIFT_NODE_ID.key /tls/tls.key
              exec rift serve
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: RIFT_NODE_ADVERTISE, value: "$(POD).riftkv.$(NAMESPACE).svc:7001"}
            - {name: RIFT_NODE_PEER_ADVERTISE, value: "$(POD).riftkv.$(NAMESPACE).svc:7101"}
            - {name: RIFT_NODE_TLS, value: /tls}
            - {name: RIFT_NODE_SHARDS, value: "1"}
            - {name: RIFT_TLS, value: /tls}
            - {name: RIFT_ENDPOINTS, value: "127.0.0.1:7001"}
          ports:
            - {name: client, containerPort: 7001}
            - {name: peer, containerPort: 7101}
            - {name: http, containerPort: 8001}
          resources:
            requests: {cpu: "2", memory: 2Gi}
            limits: {memory: 2Gi}  # a node sizes its caches by this limit
          startupProbe:  # the port opens after the store, whose salvage can take long
            httpGet: {path: /livez, port: 8001, scheme: HTTPS}
            failureThreshold: 360
            terminationGracePeriodSeconds: 30
          livenessProbe:
            httpGet: {path: /livez, port: 8001, scheme: HTTPS}
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 30
          # A rolling update or a drain stops the next pod only after this one has caught up.
          readinessProbe:
            exec:
              command: [rift, members, caught-up, "127.0.0.1:7001"]
            timeoutSeconds: 30
          # Delays a stop that would cost a quorum, but only until the pod's grace period ends.
          lifecycle:
            preStop:
              exec:
                command: [rift, members, safe-to-stop, "127.0.0.1:7001", --wait]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/riftkv}
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: tls, mountPath: /tls}
      volumes:
        - {name: secret, secret: {secretName: riftkv-tls}}
        - {name: tls, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
