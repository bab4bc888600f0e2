package io.synap.monitoring.replay;

import static io.synap.monitoring.descriptor.HttpReplayDescriptors.BODY;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.BODY_ENCODING;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.HEADERS;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.PATH;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.QUERY;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.REDACTED_VALUE_HANDLING;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.Field;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Builds the outgoing request of a replay from a snapshot (a recorded, redacted request) and the caller's overrides.
 * Confined to one thread.
 */
final class HttpReplayRequest {
    /** Tells a service that a request is a replay. Its value is the id of the snapshot. */
    static final String REPLAY_HEADER = "x-synap-replay";

    private static final int OVERRIDES_MAX = 100;
    private static final int TEXT_CHARS_MAX = 16_384;
    private static final int PATH_CHARS_MAX = 4096;
    private static final int BODY_BYTES_MAX = 1 << 20;

    /** Hop-by-hop headers, and headers that could route the request to an unchecked host or path. */
    private static final Pattern RESERVED_HEADERS =
            Pattern.compile(":.*|host|content-length|connection|keep-alive|te|trailer"
                    + "|transfer-encoding|upgrade|expect|http2-settings|proxy-.*|x-(?:original|rewrite|forwarded)-ur[il]"
                    + "|x-forwarded-(?:host|prefix)|forwarded|" + REPLAY_HEADER);

    /** Routing, tracing and encoding headers of the original request. They are sent only if the caller sets them. */
    private static final Pattern STALE_HEADERS = Pattern.compile("accept-encoding|content-encoding|content-md5"
            + "|(?:content-|repr-)?digest|via|x-forwarded-.*|x-real-ip|traceparent|tracestate"
            + "|x-(?:request|correlation|causation)-id");

    private static final Pattern HTTP_TOKEN = Pattern.compile("[\\w!#$%&'*+.^`|~-]{1,256}");
    private static final Pattern HEADER_VALUE = Pattern.compile("[\\t -~\\xa0-\\xff]*+");

    final String method;
    final String path;
    final String query;
    final Map<String, String> headers = new TreeMap<>();
    final byte[] body;

    /** The headers and query parameters that were omitted because they contain redaction placeholders. */
    final List<String> omittedLocations = new ArrayList<>();

    private final ExtensionRequest request;
    private final Pattern placeholder;

    /**
     * How values with redaction placeholders are handled: "refuse" the replay, "omit" the header or parameter, or
     * "send" them unchanged.
     */
    private final String placeholderMode;

    /** The locations of placeholders that cause the replay to be refused. */
    private final List<String> unresolvedLocations = new ArrayList<>();

    /**
     * Builds and validates the request.
     *
     * @throws SynapException INVALID_ARGUMENT, REPLAY_REFUSED
     */
    HttpReplayRequest(StoredHttpCapture httpCapture, ExtensionRequest request) {
        this.request = request;
        placeholder = HttpRedactor.placeholderPattern(httpCapture.content().kinds());
        placeholderMode = request.text(REDACTED_VALUE_HANDLING, "refuse");
        if (!REDACTED_VALUE_HANDLING.choices().contains(placeholderMode)) {
            throw ExtensionRequest.invalid("redacted must be refuse, omit or send");
        }
        method = httpCapture.text("method");
        if (!HTTP_TOKEN.matcher(method).matches() || method.matches("(?i)CONNECT|TRACE")) {
            throw ReplayTargetAllowlist.refused("the method " + method + " is not replayed");
        }
        path = request.text(PATH, httpCapture.text("path"), PATH_CHARS_MAX);
        var _ = admitOrRecordPlaceholder("/path", path, /* canBeOmitted= */ false);
        query = buildQuery(httpCapture.content().query());
        buildHeaders(httpCapture.content().request().headers());
        headers.put(REPLAY_HEADER, httpCapture.id());
        body = buildBody(httpCapture.content().request());
        if (body.length == 0 && List.of("POST", "PUT", "PATCH").contains(method)) {
            // Some servers respond with 411 if Content-Length is missing.
            headers.put("content-length", "0");
        }
        if (!unresolvedLocations.isEmpty()) {
            throw ReplayTargetAllowlist.refused("the request has placeholders of redacted values in "
                    + TextTruncation.abridge(String.join(", ", unresolvedLocations), 500)
                    + "; replace or remove them, or set redacted to omit (headers and query) or send");
        }
    }

    /** Returns whether the value may be sent. Otherwise records its location as omitted or unresolved. */
    private boolean admitOrRecordPlaceholder(String location, String value, boolean canBeOmitted) {
        if (placeholderMode.equals("send") || !placeholder.matcher(value).find()) {
            return true;
        }
        (canBeOmitted && placeholderMode.equals("omit") ? omittedLocations : unresolvedLocations).add(location);
        return false;
    }

    /**
     * Applies the query override: a string replaces the query, and an object sets parameters or removes them with null.
     */
    private String buildQuery(String recorded) {
        boolean replacesQuery = request.json(QUERY).isTextual();
        Map<String, JsonNode> overrides = replacesQuery ? Map.of() : parseOverrides(QUERY);
        List<String> pairs = new ArrayList<>();
        Set<String> appliedNames = new HashSet<>();
        for (String pair : (replacesQuery ? request.text(QUERY).replaceFirst("^\\?", "") : recorded).split("&", -1)) {
            String name = nameOf(pair);
            JsonNode override = overrides.get(name);
            if (override == null) {
                pairs.add(pair);
            } else if (appliedNames.add(name) && !override.isNull()) {
                pairs.add(encodeParameter(name, override));
            }
        }
        overrides.forEach((name, value) -> {
            if (!appliedNames.contains(name) && !value.isNull()) {
                pairs.add(encodeParameter(name, value));
            }
        });
        return pairs.stream()
                .filter(pair -> !pair.isEmpty()
                        && admitOrRecordPlaceholder("/query/" + nameOf(pair), pair, /* canBeOmitted= */ true))
                .collect(Collectors.collectingAndThen(
                        Collectors.joining("&"),
                        text -> ExtensionRequest.checkLength("query", text, 4 * TEXT_CHARS_MAX)));
    }

    private static String nameOf(String pair) {
        return PercentEncoding.decodeForm(pair.split("=", 2)[0]);
    }

    private static String encodeParameter(String name, JsonNode value) {
        return PercentEncoding.encodeForm(name) + "=" + PercentEncoding.encodeForm(value.asText());
    }

    private void buildHeaders(Map<String, String> recorded) {
        List<String> hopByHopHeaders = List.of(
                recorded.getOrDefault("connection", "").toLowerCase(Locale.ROOT).split("\\s*,\\s*", -1));
        headers.putAll(recorded);
        headers.keySet()
                .removeIf(name ->
                        isReserved(name) || STALE_HEADERS.matcher(name).matches() || hopByHopHeaders.contains(name));
        parseOverrides(HEADERS).forEach((rawName, value) -> {
            String name = rawName.toLowerCase(Locale.ROOT);
            if (value.isNull()) {
                headers.remove(name);
            } else if (isReserved(name)) {
                throw ExtensionRequest.invalid("the header " + TextTruncation.abridge(name, 100) + " cannot be set");
            } else {
                headers.put(name, value.asText().strip());
            }
        });
        headers.entrySet()
                .removeIf(header -> !admitOrRecordPlaceholder(
                        "/headers/" + header.getKey(), header.getKey() + header.getValue(), /* canBeOmitted= */ true));
        headers.forEach((name, value) -> {
            if (!HTTP_TOKEN.matcher(name).matches()
                    || !HEADER_VALUE.matcher(value).matches()) {
                throw ExtensionRequest.invalid("the header " + TextTruncation.abridge(name, 100)
                        + " has a character that HTTP does not allow; change or remove it");
            }
        });
    }

    /**
     * Whether a header must not be replayed or set. Underscores count as hyphens, because some servers treat them so.
     */
    private static boolean isReserved(String name) {
        return RESERVED_HEADERS.matcher(name.replace('_', '-')).matches();
    }

    private Map<String, JsonNode> parseOverrides(Field field) {
        JsonNode json = request.json(field);
        if (request.has(field)
                && (!json.isObject()
                        || json.size() > OVERRIDES_MAX
                        || !json.valueStream().allMatch(JsonNode::isValueNode))) {
            throw ExtensionRequest.invalid(
                    field + " must be an object of at most " + OVERRIDES_MAX + " texts or nulls");
        }
        Map<String, JsonNode> overrides = new LinkedHashMap<>();
        json.forEachEntry(overrides::put);
        overrides
                .values()
                .forEach(value -> ExtensionRequest.checkLength("a value of " + field, value.asText(), TEXT_CHARS_MAX));
        return overrides;
    }

    /** Returns the overriding or recorded body. For a JSON override, it also sets a default Content-Type header. */
    private byte[] buildBody(RedactedHttpMessage recorded) {
        JsonNode json = request.json(BODY);
        String encoding = request.text(BODY_ENCODING, "text");
        if (!encoding.equals("text") && !(encoding.equals("base64") && !json.isContainerNode())) {
            throw ExtensionRequest.invalid("body_encoding must be text, or base64 with a body that is a string");
        }
        if (!request.has(BODY) && (recorded.truncated() || recorded.binary())) {
            throw ReplayTargetAllowlist.refused("the snapshot does not have the whole body, because that is "
                    + (recorded.binary() ? "binary" : "cut") + "; give a body");
        }
        if (request.has(BODY) && !json.isTextual()) {
            headers.putIfAbsent("content-type", "application/json");
        }
        String text = !request.has(BODY) ? recorded.body() : json.isTextual() ? json.asText() : json.toString();
        byte[] bytes;
        try {
            bytes = encoding.equals("text") || !json.isTextual()
                    ? text.getBytes(StandardCharsets.UTF_8)
                    : Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw ExtensionRequest.invalid("body is not Base64");
        }
        if (request.has(BODY) && bytes.length > BODY_BYTES_MAX) {
            throw ExtensionRequest.invalid("body has at most " + BODY_BYTES_MAX + " bytes");
        }
        var _ = admitOrRecordPlaceholder("/body", new String(bytes, StandardCharsets.UTF_8), /* canBeOmitted= */ false);
        return bytes;
    }
}
