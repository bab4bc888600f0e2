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

/**
 * Parses and validates the arguments that rules, channels and silences share. Invalid values throw INVALID_ARGUMENT.
 * Stateless.
 */
public final class AlertArgumentParser {
    private static final Pattern LABEL = Pattern.compile("[A-Za-z_][A-Za-z0-9_.-]{0,63}");
    private static final int LABELS_MAX = 8;

    private AlertArgumentParser() {}

    /** Parses a JSON object of label names and values. Returns the defaults if the field is absent. */
    public static SortedMap<String, String> parseLabels(
            ExtensionRequest request, Field field, Map<String, String> defaults) {
        if (!request.has(field)) {
            return new TreeMap<>(defaults);
        }
        JsonNode json = request.json(field);
        if (!json.isObject() || json.size() > LABELS_MAX || !json.valueStream().allMatch(JsonNode::isTextual)) {
            throw ExtensionRequest.invalid(field + " must be an object with at most " + LABELS_MAX + " strings");
        }
        SortedMap<String, String> labels = new TreeMap<>();
        json.forEachEntry((label, value) -> labels.put(
                checkLabelName(field.name(), label), ExtensionRequest.checkLine(field.name(), value.asText())));
        return labels;
    }

    /** Checks the name of a label in this argument. */
    public static String checkLabelName(String argument, String label) {
        if (!LABEL.matcher(label).matches()) {
            throw ExtensionRequest.invalid(
                    "a label in " + argument + " has 1 to 64 letters, digits and _.-, and starts with a letter or _");
        }
        return label;
    }

    /**
     * Checks that an item can be created: its id is unused, and neither the project's nor the server's limit is
     * reached.
     *
     * @throws SynapException ID_TAKEN or LIMIT_REACHED
     */
    public static void checkCanCreate(
            ProjectMetadataStore metadata,
            ProjectMetadataStore.Kind<?> kind,
            String project,
            String id,
            int perProjectMax,
            int perServerMax) {
        if (metadata.find(kind, metadata.project(project).id(), id).isPresent()) {
            throw new SynapException(ErrorCode.ID_TAKEN, "the project has a " + kind.name() + " '" + id + "' already");
        }
        if (metadata.list(kind, project).size() >= perProjectMax
                || metadata.list(kind).size() >= perServerMax) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a project has at most " + perProjectMax + " " + kind.name() + "s, and a server " + perServerMax);
        }
    }
}
