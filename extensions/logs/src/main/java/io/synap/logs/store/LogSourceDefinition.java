package io.synap.logs.store;

import java.util.Map;

/**
 * A source of a project, as a user has defined it. Fields that its type does not have are empty or 0. Immutable.
 *
 * @param type such as {@link #PUSH}
 * @param protocol of a listener: {@code tcp}, {@code udp} or {@code both}
 * @param from where a file is read first: {@code beginning} or {@code end}
 * @param command a name in {@link LogAnalysisSettings#commands}
 * @param headers of HTTP requests; their values are secret
 * @param deletedMillis when it was deleted softly; 0 if it was not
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

    /** The type that is only a name for lines that clients send. */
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

    /** Without the secrets. */
    @Override
    public String toString() {
        return project + "/" + id;
    }
}
