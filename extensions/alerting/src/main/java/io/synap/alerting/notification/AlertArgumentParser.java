package io.synap.alerting.notification;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.command.Field;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads the arguments that rules, channels and silences have in common. Each method throws INVALID_ARGUMENT. Stateless. */
public final class AlertArgumentParser {
    private static final Pattern LABEL = Pattern.compile("[A-Za-z_][A-Za-z0-9_.-]{0,63}");
    private static final int LABELS_MAX = 8;

    private AlertArgumentParser() {}

    /** An object with the names and the values of labels. */
    public static SortedMap<String, String> labels(
            ExtensionRequest request, Field field, Map<String, String> otherwise) {
        if (!request.has(field)) {
            return new TreeMap<>(otherwise);
        }
        JsonNode given = request.json(field);
        if (!given.isObject()
                || given.size() > LABELS_MAX
                || !given.valueStream().allMatch(JsonNode::isTextual)) {
            throw ExtensionRequest.invalid(field + " must be an object with at most " + LABELS_MAX + " strings");
        }
        SortedMap<String, String> labels = new TreeMap<>();
        given.forEachEntry((label, value) ->
                labels.put(label(field.name(), label), ExtensionRequest.checkLine(field.name(), value.asText())));
        return labels;
    }

    /** Checks the name of a label in this argument. */
    public static String label(String argument, String label) {
        if (!LABEL.matcher(label).matches()) {
            throw ExtensionRequest.invalid(
                    "a label in " + argument + " has 1 to 64 letters, digits and _.-, and starts with a letter or _");
        }
        return label;
    }

    /** Refuses a further item of a project that has its id, or has too many. */
    public static void checkFree(
            ProjectMetadataStore metadata,
            ProjectMetadataStore.Kind<?> kind,
            String project,
            String id,
            int max,
            int allMax) {
        if (metadata.find(kind, metadata.project(project).id(), id).isPresent()) {
            throw new SynapException(ErrorCode.ID_TAKEN, "the project has a " + kind.name() + " '" + id + "' already");
        }
        if (metadata.list(kind, project).size() >= max || metadata.list(kind).size() >= allMax) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a project has at most " + max + " " + kind.name() + "s, and a server " + allMax);
        }
    }
}
