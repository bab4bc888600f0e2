package io.synap.logs.admin.project;

import static io.synap.logs.descriptor.LogFormatDescriptors.DEFINITION;
import static io.synap.logs.descriptor.LogFormatDescriptors.ENTRY_START;
import static io.synap.logs.descriptor.LogFormatDescriptors.FIELDS;
import static io.synap.logs.descriptor.LogFormatDescriptors.LEVELS;
import static io.synap.logs.descriptor.LogFormatDescriptors.NAME;
import static io.synap.logs.descriptor.LogFormatDescriptors.PATTERN;
import static io.synap.logs.descriptor.LogFormatDescriptors.SAMPLE;
import static io.synap.logs.descriptor.LogFormatDescriptors.TIME_LAYOUT;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.LogFormatDescriptors;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.parse.LogFormatDefinition;
import io.synap.logs.parse.LogLineBatcher;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectLogFormats;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.command.Field;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Stores and previews the log formats of a project. Thread-safe. */
public final class LogFormatCommands {
    private static final int SAMPLE_CHARS_MAX = 256 << 10;

    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;

    public LogFormatCommands(LogProjectStore store) {
        this.store = store;
        this.metadata = store.metadata();
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogFormatDescriptors.SET_FORMAT, this::set);
        handlers.add(
                LogFormatDescriptors.LIST_FORMATS,
                request ->
                        ExtensionReply.of(Map.of("data", storedFormats(request).definitions())));
        handlers.add(LogFormatDescriptors.GET_FORMAT, request -> ExtensionReply.of(requestedFormat(request)));
        handlers.add(LogFormatDescriptors.DELETE_FORMAT, this::delete);
        handlers.add(LogFormatDescriptors.PREVIEW_FORMAT, this::preview);
    }

    private ProjectLogFormats storedFormats(ExtensionRequest request) {
        return ProjectLogFormats.of(metadata, request.project());
    }

    private LogFormatDefinition requestedFormat(ExtensionRequest request) {
        String name = ResourceIds.checkId("format", request.text(NAME));
        return storedFormats(request).definitions().stream()
                .filter(format -> format.name().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        new SynapException(ErrorCode.FORMAT_NOT_FOUND, "the project has no format '" + name + "'"));
    }

    private ExtensionReply set(ExtensionRequest request) {
        LogFormatDefinition format = parseDefinition(request, request.text(NAME));
        updateFormats(request.project(), formats -> formats.with(format));
        return ExtensionReply.of(format);
    }

    private ExtensionReply delete(ExtensionRequest request) {
        String name = requestedFormat(request).name();
        updateFormats(request.project(), formats -> formats.without(name));
        return ExtensionReply.of(SnakeCaseJson.object().put("name", name).put("deleted", true));
    }

    private void updateFormats(String project, UnaryOperator<ProjectLogFormats> change) {
        metadata.addToProject(project, () -> {
            if (metadata.replace(ProjectLogFormats.KIND, project, "", change).isEmpty()) {
                metadata.put(ProjectLogFormats.KIND, project, "", change.apply(ProjectLogFormats.NONE));
            }
        });
    }

    private static LogFormatDefinition parseDefinition(ExtensionRequest request, String name) {
        if (!ResourceIds.isId(name)) {
            throw ExtensionRequest.invalid(
                    "name has 1 to 64 letters, digits and ._-, and starts with a letter or a digit");
        }
        return new LogFormatDefinition(
                name,
                request.text(PATTERN, ""),
                parseStringMap(request, FIELDS),
                request.text(TIME_LAYOUT, ""),
                request.text(ENTRY_START, ""),
                parseStringMap(request, LEVELS));
    }

    private static Map<String, String> parseStringMap(ExtensionRequest request, Field field) {
        JsonNode argument = request.json(field);
        if (request.has(field)
                && !(argument.isObject() && argument.valueStream().allMatch(JsonNode::isTextual))) {
            throw ExtensionRequest.invalid(field + " must be an object of strings");
        }
        Map<String, String> pairs = new LinkedHashMap<>();
        argument.properties()
                .forEach(property ->
                        pairs.put(property.getKey(), property.getValue().textValue()));
        return pairs;
    }

    /** Parses sample text with the project's formats plus an optional draft format from the request. Stores nothing. */
    private ExtensionReply preview(ExtensionRequest request) throws IOException {
        String sample = ExtensionRequest.checkLength(SAMPLE.name(), request.text(SAMPLE), SAMPLE_CHARS_MAX);
        ProjectLogFormats formats = DEFINITION.fields().stream().anyMatch(request::has)
                ? storedFormats(request).with(parseDefinition(request, request.text(NAME, "draft")))
                : storedFormats(request);
        LogFileReader reader = new LogFileReader(new ByteArrayInputStream(sample.getBytes(UTF_8)));
        List<RawLogLine> lines = new ArrayList<>();
        RawLogLine line = reader.nextLine();
        for (int chars = 0;
                line != null && lines.size() < LogLineBatcher.LINES_MAX && chars < SAMPLE_CHARS_MAX;
                line = reader.nextLine()) {
            lines.add(line);
            chars += line.text().length();
        }
        ZoneId zone = ZoneId.of(metadata.project(request.project()).timeZone());
        List<ParsedLogEntry> entries =
                new LogStreamParser("", formats.compiled()).parse(lines, zone, store.nowMillis());
        ObjectNode json = SnakeCaseJson.object();
        json.putArray("entries")
                .addAll(entries.stream().map(LogFormatCommands::toJson).toList());
        json.set(
                "formats",
                SnakeCaseJson.tree(entries.stream()
                        .collect(Collectors.groupingBy(ParsedLogEntry::format, TreeMap::new, Collectors.counting()))));
        return ExtensionReply.of(json.put(
                        "without_time",
                        entries.stream().filter(entry -> entry.timeNanos() == 0).count())
                .put("truncated", line != null));
    }

    private static ObjectNode toJson(ParsedLogEntry entry) {
        return SnakeCaseJson.object()
                .put("time_ms", entry.timeNanos() == 0 ? null : Long.valueOf(entry.timeNanos() / 1_000_000))
                .put("level", entry.level().text())
                .put("message", entry.message())
                .put("body", entry.body())
                .put("lines", entry.lines())
                .put("format", entry.format())
                .put("logger", orNull(entry.logger()))
                .put("thread", orNull(entry.thread()))
                .put("trace_id", orNull(entry.traceId()))
                .put("span_id", orNull(entry.spanId()))
                .set("attributes", SnakeCaseJson.tree(entry.fields()));
    }

    private static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }
}
