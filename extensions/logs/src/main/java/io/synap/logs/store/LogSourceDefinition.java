package io.synap.logs.store;

import java.util.Map;

/**
 * A user-defined log source of a project. Fields that do not apply to its type are empty or 0. Immutable.
 *
 * @param type for example {@link #PUSH}
 * @param protocol a listener's transport: {@code tcp}, {@code udp} or {@code both}
 * @param from where tailing starts: {@code beginning} or {@code end}
 * @param command a name in {@link LogAnalysisSettings#commands}
 * @param headers HTTP request headers, whose values are secret
 * @param deletedMillis when the source was soft-deleted; 0 otherwise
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
        long deletedMillis) {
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
                deleted);
    }

    /** Omits the settings, which can contain secrets. */
    @Override
    public String toString() {
        return project + "/" + id;
    }
}
