package io.synap.logs.ingest.shipper;

import io.synap.protocol.error.SynapException;
import java.util.List;

/** Reads the object {@code kubernetes} that Fluent Bit, Fluentd, Vector and Filebeat add to a document. Stateless. */
final class KubernetesMetadata {
    /** The labels that name the application, in order of preference. Some shippers replace dots with underscores. */
    private static final List<String> APP_LABELS =
            List.of("app.kubernetes.io/name", "app_kubernetes_io/name", "app", "k8s-app");

    private KubernetesMetadata() {}

    /** Adds the attributes with the names of OpenTelemetry, and the service as {@code app}. False if the document names no pod. */
    static boolean read(LazyJsonValue document, LogAttributeCollector attributes) {
        try {
            return readValid(document, attributes);
        } catch (SynapException e) {
            // A document with a value such as NaN is stored without these attributes.
            return false;
        }
    }

    private static boolean readValid(LazyJsonValue document, LogAttributeCollector attributes) {
        LazyJsonValue kubernetes = document.findNonNullMember("kubernetes");
        if (kubernetes == null || !kubernetes.isObject()) {
            return false;
        }
        String app = "";
        for (LazyJsonValue field : kubernetes.members()) {
            switch (field.name()) {
                case "namespace_name", "pod_namespace", "namespace" ->
                    attributes.put("k8s.namespace.name", name(field));
                case "pod_name", "pod" -> attributes.put("k8s.pod.name", name(field));
                case "container_name", "container" -> attributes.put("k8s.container.name", name(field));
                case "host", "pod_node_name", "node" -> attributes.put("k8s.node.name", name(field));
                case "labels", "pod_labels" -> app = firstStringMember(field, APP_LABELS);
                default -> {}
            }
        }
        if (document.findNonNullMember("app") == null) {
            attributes.put("app", app.isEmpty() ? attributes.get("k8s.container.name") : app);
        }
        return !attributes.get("k8s.pod.name").isEmpty();
    }

    private static String name(LazyJsonValue value) {
        return value.isString() ? value.text() : firstStringMember(value, List.of("name"));
    }

    private static String firstStringMember(LazyJsonValue object, List<String> names) {
        for (String name : names) {
            LazyJsonValue value = object.isObject() ? object.findNonNullMember(name) : null;
            if (value != null && value.isString()) {
                return value.text();
            }
        }
        return "";
    }
}
