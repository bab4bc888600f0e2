package io.synap.logs.ingest.source;

import static io.synap.logs.descriptor.LogCommandFields.ENCODING;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;
import static io.synap.logs.descriptor.LogSourceDescriptors.COMMAND;
import static io.synap.logs.descriptor.LogSourceDescriptors.FROM;
import static io.synap.logs.descriptor.LogSourceDescriptors.HEADERS;
import static io.synap.logs.descriptor.LogSourceDescriptors.INTERVAL_MS;
import static io.synap.logs.descriptor.LogSourceDescriptors.PATH;
import static io.synap.logs.descriptor.LogSourceDescriptors.PORT;
import static io.synap.logs.descriptor.LogSourceDescriptors.PROTOCOL;
import static io.synap.logs.descriptor.LogSourceDescriptors.TYPE;
import static io.synap.logs.descriptor.LogSourceDescriptors.URL;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.http.AllowedHosts;
import io.synap.extension.text.LowerCaseEnum;
import io.synap.logs.descriptor.LogSourceDescriptors;
import io.synap.logs.ingest.LogIngester;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.protocol.command.Field;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads the definition of a source from a request. Its methods throw INVALID_ARGUMENT. Stateless. */
final class LogSourceDefinitionParser {
    private static final int NAME_CHARS_MAX = 200;
    private static final int TEXT_CHARS_MAX = 2048;
    private static final int PORT_MAX = 65_535;
    private static final int HEADERS_MAX = 16;
    private static final int HEADER_CHARS_MAX = 8 << 10;
    private static final long INTERVAL_MILLIS_MIN = 100;
    private static final long INTERVAL_MILLIS_MAX = Duration.ofDays(1).toMillis();
    private static final long DEFAULT_POLL_MILLIS = 10_000;
    private static final String SYSLOG_FRAMING = "4 <1>\n";
    private static final Pattern HEADER_NAME = Pattern.compile("[a-z0-9_-]+");
    private static final Pattern HEADER_VALUE = Pattern.compile("[ -~]*");
    private static final Pattern RESERVED_HEADER =
            Pattern.compile("host|connection|upgrade|expect|te|range|if-.*|content-length|(accept|transfer)-encoding");

    private LogSourceDefinitionParser() {}

    /** @param defaultId the id to use if the request has none */
    static LogSourceDefinition parse(ExtensionRequest request, String defaultId, long nowMillis) {
        LogSourceType type = LogSourceType.named(request.text(TYPE))
                .orElseThrow(() ->
                        ExtensionRequest.invalid("type must be one of " + LowerCaseEnum.texts(LogSourceType.values())));
        for (Field field : LogSourceDescriptors.TYPE_SETTINGS.fields()) {
            String name = field.name();
            if (request.has(field) && !type.accepts(name)) {
                throw ExtensionRequest.invalid("a source of the type " + type.text() + " has no " + name);
            }
        }
        if (type.accepts("port") && !request.has(PORT)) {
            throw ExtensionRequest.invalid("port is missing");
        }
        String checkedId = ResourceIds.checkId("source", request.text(ID, defaultId));
        return new LogSourceDefinition(
                request.project(),
                checkedId,
                request.has(NAME) ? text(request, NAME, NAME_CHARS_MAX) : checkedId,
                type.text(),
                type.accepts("protocol") ? choice(request, PROTOCOL, "both", "tcp", "udp") : "",
                (int) request.integer(PORT, 0, 1, PORT_MAX),
                type.accepts("path") ? path(text(request, PATH, TEXT_CHARS_MAX)) : "",
                type.accepts("from") ? choice(request, FROM, "beginning", "end") : "",
                type.accepts("command") ? text(request, COMMAND, NAME_CHARS_MAX) : "",
                type.accepts("url") ? url(text(request, URL, TEXT_CHARS_MAX)) : "",
                headers(request),
                request.integer(
                        INTERVAL_MS,
                        type == LogSourceType.HTTP ? DEFAULT_POLL_MILLIS : 0,
                        INTERVAL_MILLIS_MIN,
                        INTERVAL_MILLIS_MAX),
                /* stopped= */ false,
                nowMillis,
                0,
                request.has(ENCODING) ? encoding(request, type) : null);
    }

    private static String encoding(ExtensionRequest request, LogSourceType type) {
        Charset charset = LogIngester.encodingOf(request).charset();
        if (type == LogSourceType.SYSLOG
                && !new String(SYSLOG_FRAMING.getBytes(US_ASCII), charset).equals(SYSLOG_FRAMING)) {
            throw ExtensionRequest.invalid("syslog is framed in ASCII, so its encoding cannot be " + charset.name());
        }
        return request.text(ENCODING);
    }

    private static String text(ExtensionRequest request, Field field, int charsMax) {
        String text = request.text(field);
        if (text.isBlank() || text.length() > charsMax || text.chars().anyMatch(Character::isISOControl)) {
            throw ExtensionRequest.invalid(field + " has 1 to " + charsMax + " characters, and no control characters");
        }
        return text;
    }

    /** @param choices the allowed values; the first is the default */
    private static String choice(ExtensionRequest request, Field field, String... choices) {
        String text = request.text(field, choices[0]);
        if (!List.of(choices).contains(text)) {
            throw ExtensionRequest.invalid(field + " must be one of " + List.of(choices));
        }
        return text;
    }

    private static String path(String text) {
        try {
            Path path = Path.of(text);
            Path folder = path.getParent();
            if (path.isAbsolute()
                    && folder != null
                    && path.equals(path.normalize())
                    && !folder.toString().contains("*")) {
                var _ = LogFileFinder.globMatcherOrNull(path);
                return path.toString();
            }
        } catch (IllegalArgumentException e) {
            throw ExtensionRequest.invalid("path is neither the name of a file nor a pattern");
        }
        throw ExtensionRequest.invalid(
                "path must be absolute, without . and .., and only its last part can be a pattern");
    }

    private static String url(String text) {
        String errorMessage =
                "url must be like http://host:port/path or https://host/path, without a user; send credentials in"
                        + " headers";
        return AllowedHosts.parseUrl(text).orElseThrow(() -> ExtensionRequest.invalid(errorMessage));
    }

    private static Map<String, String> headers(ExtensionRequest request) {
        JsonNode headersJson = request.json(HEADERS);
        if (request.has(HEADERS)
                && (!headersJson.isObject()
                        || headersJson.size() > HEADERS_MAX
                        || headersJson.toString().length() > HEADER_CHARS_MAX)) {
            throw ExtensionRequest.invalid("headers must be an object with at most " + HEADERS_MAX + " members and "
                    + HEADER_CHARS_MAX + " characters");
        }
        Map<String, String> headers = new TreeMap<>();
        for (Map.Entry<String, JsonNode> header : headersJson.properties()) {
            String name = header.getKey().toLowerCase(Locale.ROOT);
            if (!HEADER_NAME.matcher(name).matches()
                    || !header.getValue().isTextual()
                    || !HEADER_VALUE.matcher(header.getValue().textValue()).matches()) {
                throw ExtensionRequest.invalid(
                        "the name of a header has letters, digits, - and _, and its value is a string in printable"
                                + " ASCII");
            }
            if (RESERVED_HEADER.matcher(name).matches()) {
                throw ExtensionRequest.invalid("the source sets the header " + name + " itself");
            }
            headers.put(name, header.getValue().textValue());
        }
        return headers;
    }
}
