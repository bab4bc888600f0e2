package io.synap.logs.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.LogFormatDefinition;
import io.synap.logs.parse.LogFormats;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A project's custom log formats, in matching order. Every batch of lines carries them, so a change takes effect at a
 * definite line, even after a failover or in a standalone worker. Immutable.
 *
 * @param json an array of {@link LogFormatDefinition}; empty for none
 */
public record ProjectLogFormats(String json) {
    public static final ProjectMetadataStore.Kind<ProjectLogFormats> KIND =
            new ProjectMetadataStore.Kind<>("formats", ProjectLogFormats.class);
    public static final ProjectLogFormats NONE = new ProjectLogFormats("");

    private static final int BYTES_MAX = 16 << 10;
    private static final int CACHED_BYTES_MAX = 16 << 20;
    private static final Cache<String, LogFormats> COMPILED = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(CACHED_BYTES_MAX)
            .weigher((String json, LogFormats _) -> heapBytes(json))
            .build();

    /** Estimates the compiled size. Each space or percent sign in a pattern creates up to two nodes of 300 bytes. */
    private static int heapBytes(String json) {
        return json.chars()
                .map(character -> character == ' ' || character == '%' ? 600 : 32)
                .sum();
    }

    /** @throws SynapException PROJECT_NOT_FOUND */
    public static ProjectLogFormats of(ProjectMetadataStore metadata, String project) {
        return metadata.findCached(KIND, metadata.project(project).id(), "").orElse(NONE);
    }

    public List<LogFormatDefinition> definitions() {
        return json.isEmpty()
                ? List.of()
                : List.of(SnakeCaseJson.read(json.getBytes(UTF_8), LogFormatDefinition[].class));
    }

    public LogFormats compiled() {
        return json.isEmpty() ? LogFormats.NONE : COMPILED.get(json, _ -> LogFormats.of(definitions()));
    }

    /**
     * Replaces the format of this name, or appends it.
     *
     * @throws SynapException INVALID_ARGUMENT, LIMIT_REACHED
     */
    public ProjectLogFormats with(LogFormatDefinition format) {
        Map<String, LogFormatDefinition> formatsByName = new LinkedHashMap<>();
        definitions().forEach(definition -> formatsByName.put(definition.name(), definition));
        formatsByName.put(format.name(), format);
        byte[] stored = SnakeCaseJson.write(formatsByName.values());
        if (stored.length > BYTES_MAX || formatsByName.size() > LogFormats.COUNT_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a project has at most " + LogFormats.COUNT_MAX + " formats, with " + BYTES_MAX + " bytes in all");
        }
        ProjectLogFormats changed = new ProjectLogFormats(new String(stored, UTF_8));
        try {
            var _ = changed.compiled();
        } catch (IllegalArgumentException e) {
            throw ExtensionRequest.invalid(String.valueOf(e.getMessage()));
        }
        return changed;
    }

    public ProjectLogFormats without(String name) {
        List<LogFormatDefinition> rest = definitions().stream()
                .filter(definition -> !definition.name().equals(name))
                .toList();
        return rest.isEmpty() ? NONE : new ProjectLogFormats(new String(SnakeCaseJson.write(rest), UTF_8));
    }
}
