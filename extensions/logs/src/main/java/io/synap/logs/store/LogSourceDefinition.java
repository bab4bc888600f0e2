package io.synap.logs.store;

import io.synap.protocol.text.TextEncoding;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A user-defined log source of a project. Fields that do not apply to its type are empty or 0. Immutable.
 *
 * @param type for example {@link #PUSH}
 * @param protocol a listener's transport: {@code tcp}, {@code udp} or {@code both}
 * @param from where tailing starts: {@code beginning} or {@code end}
 * @param command a name in {@link LogAnalysisSettings#commands}
 * @param headers HTTP request headers, whose values are secret
 * @param deletedMillis when the source was soft-deleted; 0 otherwise
 * @param encoding a charset name; null for the default
 */
public record LogSourceDefinition(
        String project,
        String id,
        String name,
        String type,
        String protocol,
        int port,
        String path,
        String from,
        String command,
        String url,
        Map<String, String> headers,
        long intervalMillis,
        boolean stopped,
        long createdMillis,
        long deletedMillis,
        @Nullable String encoding) {
    public static final ProjectMetadataStore.Kind<LogSourceDefinition> KIND =
            new ProjectMetadataStore.Kind<>("source", LogSourceDefinition.class);

    /** The source type that runs nothing and only labels lines pushed by clients. */
    public static final String PUSH = "push";

    /** Whether it is neither stopped nor deleted. */
    public boolean enabled() {
        return !stopped && deletedMillis == 0;
    }

    public LogSourceDefinition with(boolean isStopped, long deleted) {
        return new LogSourceDefinition(
                project,
                id,
                name,
                type,
                protocol,
                port,
                path,
                from,
                command,
                url,
                headers,
                intervalMillis,
                isStopped,
                createdMillis,
                deleted,
                encoding);
    }

    /** The encoding of a log without a byte order mark. */
    public TextEncoding textEncoding() {
        return TextEncoding.named(encoding == null ? "" : encoding);
    }

    /** Omits the settings, which can contain secrets. */
    @Override
    public String toString() {
        return project + "/" + id;
    }
}
