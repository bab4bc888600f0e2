package io.synap.monitoring.replay;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares a recorded and a replayed response by structure and by value. The structure is the status, the media type,
 * and the JSON paths with their types. Array elements share one structural path, so array length and order count as
 * value differences. Confined to one thread.
 */
final class ResponseComparison {
    private static final int DIFFERENCES_MAX = 100;
    private static final int VALUE_CHARS_MAX = 200;
    private static final ObjectReader READER = SnakeCaseJson.MAPPER
            .reader()
            .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .without(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private final List<PathGlob> ignoredPaths;
    private final Pattern placeholder;
    private final ObjectNode result = SnakeCaseJson.object();

    /** The paths with a structural difference, whose type mismatches are not reported again as value changes. */
    private final Set<String> structuralPaths = new HashSet<>();

    private boolean isSameStructure = true;
    private boolean isSameValues = true;
    private int omittedDifferences;

    private ResponseComparison(List<String> ignoredPaths, Pattern placeholder) {
        this.ignoredPaths = ignoredPaths.stream().map(PathGlob::new).toList();
        this.placeholder = placeholder;
    }

    /** @param placeholder matches redaction placeholders */
    static ObjectNode compare(
            int recordedStatus,
            RedactedHttpMessage recorded,
            int status,
            RedactedHttpMessage replayed,
            List<String> ignoredPaths,
            Pattern placeholder) {
        ResponseComparison comparison = new ResponseComparison(ignoredPaths, placeholder);
        ObjectNode result = comparison.result.put("same_structure", true).put("same_values", true);
        result.putObject("status").put("recorded", recordedStatus).put("replayed", status);
        result.putObject("content_type").put("recorded", recorded.mediaType()).put("replayed", replayed.mediaType());
        List.of("added", "removed", "type_changed", "changed").forEach(result::putArray);
        String comparedAs = comparison.compareBodies(recorded, replayed);
        // The capture may have been sent without headers.
        boolean isSameType =
                recorded.mediaType().isEmpty() || recorded.mediaType().equals(replayed.mediaType());
        return result.put("same_structure", comparison.isSameStructure && isSameType && recordedStatus == status)
                .put("same_values", comparison.isSameValues)
                .put("compared_as", comparedAs)
                .put("differences_omitted", comparison.omittedDifferences);
    }

    /** Records the differences and returns how the bodies were compared: binary, truncated, text or json. */
    private String compareBodies(RedactedHttpMessage recorded, RedactedHttpMessage replayed) {
        if (recorded.truncated() || replayed.truncated() || recorded.binary() || replayed.binary()) {
            boolean isBinary = recorded.binary() || replayed.binary();
            isSameValues = false;
            // A binary body has no structure that could differ. The structure of a truncated text is unknown, so it
            // does not count as the same.
            isSameStructure = isBinary;
            return isBinary ? "binary" : "truncated";
        }
        JsonNode recordedJson = parse(recorded.body());
        JsonNode replayedJson = parse(replayed.body());
        if (recordedJson.isMissingNode() != replayedJson.isMissingNode()) {
            addStructuralDifference("type_changed", "")
                    .put("recorded", recordedJson.isMissingNode() ? "text" : typeNames(List.of(recordedJson)))
                    .put("replayed", replayedJson.isMissingNode() ? "text" : typeNames(List.of(replayedJson)));
            return "text";
        }
        if (recordedJson.isMissingNode()) {
            compareValues("", "", TextNode.valueOf(recorded.body()), TextNode.valueOf(replayed.body()));
            return "text";
        }
        compareStructure("", List.of(recordedJson), List.of(replayedJson));
        compareValues("", "", recordedJson, replayedJson);
        return "json";
    }

    /** Returns a {@link MissingNode} if the text is not JSON. */
    private static JsonNode parse(String text) {
        try (JsonParser parser = JsonRedactor.FACTORY.createParser(text)) {
            JsonNode tree = READER.readTree(parser);
            return tree == null ? MissingNode.getInstance() : tree;
        } catch (IOException | NumberFormatException e) {
            return MissingNode.getInstance();
        }
    }

    /** Compares types recursively. Each list holds all values of one response at this structural path. */
    private void compareStructure(String path, List<JsonNode> recorded, List<JsonNode> replayed) {
        if (isIgnored(path)) {
            return;
        }
        if (recorded.isEmpty() || replayed.isEmpty()) {
            addStructuralDifference(recorded.isEmpty() ? "added" : "removed", path)
                    .put(
                            recorded.isEmpty() ? "replayed" : "recorded",
                            typeNames(recorded.isEmpty() ? replayed : recorded));
            return;
        }
        if (!typeNames(recorded).equals(typeNames(replayed))) {
            addStructuralDifference("type_changed", path)
                    .put("recorded", typeNames(recorded))
                    .put("replayed", typeNames(replayed));
        }
        if (recorded.stream().anyMatch(JsonNode::isObject) && replayed.stream().anyMatch(JsonNode::isObject)) {
            Map<String, List<JsonNode>> recordedFields = fields(recorded);
            Map<String, List<JsonNode>> replayedFields = fields(replayed);
            for (String name : union(recordedFields.keySet().stream(), replayedFields.keySet().stream())) {
                compareStructure(
                        childPath(path, name),
                        recordedFields.getOrDefault(name, List.of()),
                        replayedFields.getOrDefault(name, List.of()));
            }
        }
        // The element type of an empty array is unknown.
        List<JsonNode> recordedElements = elements(recorded);
        List<JsonNode> replayedElements = elements(replayed);
        if (!recordedElements.isEmpty() && !replayedElements.isEmpty()) {
            compareStructure(childPath(path, "*"), recordedElements, replayedElements);
        }
    }

    /** @param structuralPath the path with array indexes replaced by {@code *} */
    private void compareValues(String path, String structuralPath, JsonNode recorded, JsonNode replayed) {
        if (recorded.equals(replayed) || isIgnored(path)) {
            return;
        }
        if (recorded.isObject() && replayed.isObject()) {
            for (String name : union(
                    recorded.propertyStream().map(Map.Entry::getKey),
                    replayed.propertyStream().map(Map.Entry::getKey))) {
                compareValues(
                        childPath(path, name),
                        childPath(structuralPath, name),
                        recorded.path(name),
                        replayed.path(name));
            }
        } else if (recorded.isArray() && replayed.isArray()) {
            for (int i = 0; i < Math.max(recorded.size(), replayed.size()); i++) {
                compareValues(
                        childPath(path, Integer.toString(i)),
                        childPath(structuralPath, "*"),
                        recorded.path(i),
                        replayed.path(i));
            }
        } else if (!(recorded.getNodeType() != replayed.getNodeType() && structuralPaths.contains(structuralPath))
                && !scalarsMatch(recorded, replayed)) {
            isSameValues = false;
            addDifference("changed", path)
                    .put("recorded", abridgedJson(recorded))
                    .put("replayed", abridgedJson(replayed));
        }
    }

    /** Compares scalars. A redacted value is unknown, so it matches any string. */
    private boolean scalarsMatch(JsonNode recorded, JsonNode replayed) {
        if (recorded.isNumber() && replayed.isNumber()) {
            return recorded.decimalValue().compareTo(replayed.decimalValue()) == 0;
        }
        if (!recorded.isTextual() || !replayed.isTextual()) {
            return false;
        }
        String maskedRecorded = placeholder.matcher(recorded.asText()).replaceAll("[secret]");
        String maskedReplayed = placeholder.matcher(replayed.asText()).replaceAll("[secret]");
        return maskedRecorded.equals(maskedReplayed)
                || maskedRecorded.equals("[secret]")
                || maskedReplayed.equals("[secret]");
    }

    private ObjectNode addStructuralDifference(String listName, String path) {
        isSameStructure = false;
        structuralPaths.add(path);
        return addDifference(listName, path);
    }

    /** Returns the appended entry for the caller to fill in. If the list is full, returns a detached node instead. */
    private ObjectNode addDifference(String listName, String path) {
        ArrayNode differences = result.withArrayProperty(listName);
        if (differences.size() == DIFFERENCES_MAX) {
            omittedDifferences++;
            return result.objectNode();
        }
        return differences.addObject().put("path", path);
    }

    private boolean isIgnored(String path) {
        return ignoredPaths.stream().anyMatch(pathGlob -> pathGlob.matches(path));
    }

    /** Appends a name to a JSON Pointer, escaped as in RFC 6901. */
    private static String childPath(String path, String name) {
        return TextTruncation.abridge(
                path + "/" + name.replace("~", "~0").replace("/", "~1"), HttpRedactor.LOCATION_CHARS_MAX);
    }

    /** Returns the value as abridged JSON, or null if it is missing. */
    private static @Nullable String abridgedJson(JsonNode value) {
        return value.isMissingNode() ? null : TextTruncation.abridge(value.toString(), VALUE_CHARS_MAX);
    }

    private static String typeNames(List<JsonNode> values) {
        return values.stream()
                .map(value -> value.getNodeType().name().toLowerCase(Locale.ROOT))
                .distinct()
                .sorted()
                .collect(Collectors.joining("|"));
    }

    private static Map<String, List<JsonNode>> fields(List<JsonNode> values) {
        Map<String, List<JsonNode>> fields = new LinkedHashMap<>();
        values.forEach(value -> value.forEachEntry((name, field) ->
                fields.computeIfAbsent(name, _ -> new ArrayList<>()).add(field)));
        return fields;
    }

    private static List<JsonNode> elements(List<JsonNode> values) {
        return values.stream()
                .filter(JsonNode::isArray)
                .flatMap(JsonNode::valueStream)
                .toList();
    }

    private static List<String> union(Stream<String> some, Stream<String> others) {
        return Stream.concat(some, others).distinct().toList();
    }
}
