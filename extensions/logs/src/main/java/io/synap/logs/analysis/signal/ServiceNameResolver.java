package io.synap.logs.analysis.signal;

import io.synap.extension.text.TextTruncation;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LokiStreamLabels;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Resolves a record's service name from its attributes or stream labels, falling back to its file or source name.
 * Confined to one thread.
 */
public final class ServiceNameResolver {
    private static final List<String> ATTRIBUTES =
            List.of("service.name", "service", "service_name", "app", "container_name");
    private static final Pattern ROTATION = Pattern.compile(
            "[-_.]\\d{4}-?\\d\\d-?\\d\\d(?:[-_T]\\d+)?|(?:\\.(?:log|jsonl?|txt|out))?(?:\\.\\d{1,3}|-\\d{8})?(?:\\.gz)?$");
    private static final int NAME_CHARS_MAX = 80;

    private final UnaryOperator<String> sourceNames;
    private String lastFile = "";
    private String lastName = "";

    /** @param sourceNames gives the name for the id of a source or file */
    public ServiceNameResolver(UnaryOperator<String> sourceNames) {
        this.sourceNames = sourceNames;
    }

    /** Returns the service name of a file whose records name none. */
    public static String ofFileName(String file) {
        String name = ROTATION.matcher(file).replaceAll("");
        return name.isEmpty() ? file : name;
    }

    /** Returns the service name. Rotation suffixes are stripped, so that all files of one log share a name. */
    public String of(Found record) {
        String name = LoggedRequest.firstAttribute(record.entry(), ATTRIBUTES);
        if (name.isEmpty()) {
            name = record.stored().sent().labels().getOrDefault(LokiStreamLabels.SERVICE, "");
        }
        if (name.isEmpty() && record.entry().format().equals("syslog")) {
            name = record.entry().logger();
        }
        if (name.isEmpty()) {
            String file = record.entry().fields().getOrDefault("log.file.name", sourceNames.apply(record.source()));
            if (!file.equals(lastFile)) {
                lastFile = file;
                lastName = ofFileName(file);
            }
            name = lastName;
        }
        return TextTruncation.truncate(name, NAME_CHARS_MAX);
    }
}
