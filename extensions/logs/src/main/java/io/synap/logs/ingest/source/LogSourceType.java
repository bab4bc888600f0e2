package io.synap.logs.ingest.source;

import io.synap.extension.text.LowerCaseEnum;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.Optional;
import java.util.stream.Stream;

/** The types of sources, with their arguments and how many of them can be started. */
enum LogSourceType implements LowerCaseEnum {
    PUSH(ProjectMetadataStore.ITEMS_MAX),
    SYSLOG(32, "port", "protocol", "encoding"),
    GELF(32, "port", "protocol"),
    FILE(5_000, "path", "from", "encoding"),
    COMMAND(32, "command", "interval_ms", "encoding"),
    HTTP(1_000, "url", "headers", "interval_ms", "encoding");

    /** The limit on started sources of this type across all projects. */
    final int startedMax;

    private final String arguments;

    LogSourceType(int startedMax, String... arguments) {
        this.startedMax = startedMax;
        this.arguments = " " + String.join(" ", arguments) + " ";
    }

    static Optional<LogSourceType> named(String text) {
        return Stream.of(values()).filter(type -> type.text().equals(text)).findAny();
    }

    boolean accepts(String argument) {
        return arguments.contains(" " + argument + " ");
    }
}
