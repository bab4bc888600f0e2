package io.synap.server.transport.mcp;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.tokenbudget.LlmTokenEstimator;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.ResultTransformingCall;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.stream.Collectors;

/**
 * Executes one MCP tool call or resource read as a server command, and formats the result within the LLM token budget
 * of the requested detail level (tier). Confined to its event loop, except for {@link #rewrite}.
 */
final class McpToolCall extends ResultTransformingCall {
    private static final String META_KEY_PREFIX = "io.synap/";
    private static final int ERROR_TOKENS_MAX = 500;

    /** The page size limit. It exceeds what any tier can show without truncating rows. */
    private static final int PAGE_BYTES_MAX = 256 * 1024;

    /** The parser of results. It accepts any value that clients can store, and preserves the digits of numbers. */
    static final ObjectMapper RESULT_PARSER = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNameLength(Integer.MAX_VALUE)
                            .maxStringLength(Integer.MAX_VALUE)
                            .build())
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .build())
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .build();

    private final JsonRpcRequest request;
    private final McpTool tool;
    private final McpToolMetrics metrics;
    private McpToolInput input;
    private JsonObjectReader payload = JsonObjectReader.of(null);

    McpToolCall(
            HttpServerExchange exchange,
            JsonRpcRequest request,
            McpTool tool,
            McpToolMetrics metrics,
            McpSettings settings) {
        super(exchange);
        this.request = request;
        this.tool = tool;
        this.metrics = metrics;
        String url = settings.publicUrl().isEmpty() ? serverUrl() : settings.publicUrl();
        this.input = new McpToolInput(object(), OutputDetailLevel.STANDARD, url, settings.redaction());
    }

    /**
     * Validates the arguments and executes the command. Every error from here on becomes a tool result, so that the
     * model can read it.
     */
    void start(CommandExecutor commands, JsonNode rawArguments) {
        attachToExchange();
        ObjectNode arguments = validate(rawArguments);
        JsonNode tier = arguments.remove(McpToolArgument.TIER.name());
        input = new McpToolInput(
                arguments,
                tier == null ? OutputDetailLevel.STANDARD : OutputDetailLevel.of(tier.asText()),
                input.serverUrl(),
                input.redaction());
        ObjectNode commandPayload = object().setAll(arguments);
        if (tool.command().argumentSchema().names().contains(McpToolArgument.TIER.name())) {
            commandPayload.put(McpToolArgument.TIER.name(), input.tier().text());
        }
        tool.payloadMapper().accept(commandPayload, input);
        payload = JsonObjectReader.of(commandPayload);
        commands.execute(exchange, tool.command().name(), exchange.route(tool.command()), null, this);
    }

    private ObjectNode validate(JsonNode rawArguments) {
        JsonObjectReader.of(rawArguments)
                .allowOnly(tool.arguments().stream().map(McpToolArgument::name).collect(Collectors.toSet()));
        // Reserve heap for parsing the arguments that were sent as JSON inside a string.
        reserveEmbeddedJson(tool.arguments().stream()
                .mapToLong(argument -> argument.embeddedJsonBytes(rawArguments.path(argument.name())))
                .sum());
        ObjectNode arguments = object();
        for (McpToolArgument argument : tool.arguments()) {
            JsonNode value = rawArguments.path(argument.name());
            if (!argument.isAbsent(value)) {
                arguments.set(argument.name(), argument.validate(value));
            } else if (argument.required()) {
                throw JsonObjectReader.invalid("'" + argument.name() + "' is missing: " + argument.description());
            }
        }
        return arguments;
    }

    @Override
    public JsonObjectReader payload() {
        return payload;
    }

    /** The tool has checked its own arguments. The payload also has those that only the formatter reads. */
    @Override
    public boolean hasCheckedArguments() {
        return true;
    }

    @Override
    public int pageBytesMax() {
        return PAGE_BYTES_MAX;
    }

    /** Copies only the part of a large value that the result can show; see {@link McpValueChunk}. */
    @Override
    public void stream(LargeValueBody body) {
        try {
            int length = body.value().length();
            int from = Math.clamp(input.arguments().path("offset").asLong(), 0, length);
            int count = Math.min(length - from, McpValueChunk.bytesMax(input.tier()));
            NativeByteString part = new NativeByteString();
            body.value().copy(from, count, part.reserve(count));
            // The frame writes the result's other fields before and after the value.
            body.frame().before(out(), /* text= */ false);
            out().base64(part.toArray()).name(McpValueChunk.WHOLE_LENGTH).number(length);
            body.frame().after(out(), /* text= */ false);
        } finally {
            body.close();
        }
    }

    /** Converts the command's JSON result to the JSON-RPC response. Runs on a worker thread. */
    @Override
    protected byte[] rewrite(byte[] result) {
        ObjectNode formatted = tool.formatter().apply(parse(result), input);
        // Counts twice, because the digits of the token count are tokens too.
        for (int i = 0; i < 2 && formatted.has("tokens"); i++) {
            formatted.put("tokens", LlmTokenEstimator.count(formatted.toString()));
        }
        String text = formatted.toString();
        if (LlmTokenEstimator.count(text) > input.tier().tokensMax()) {
            throw JsonObjectReader.invalid(
                    "the result does not fit into the tier " + input.tier().text() + "; use a higher tier");
        }
        return response(text, /* failed= */ false);
    }

    private static JsonNode parse(byte[] result) {
        try {
            return RESULT_PARSER.readTree(result);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    protected void writeError(ErrorCode code, String detail) {
        String hint = code.hint();
        String text = code.name() + ": " + LlmTokenEstimator.truncate(detail, ERROR_TOKENS_MAX)
                + (hint.isEmpty() ? "" : "\n" + hint);
        out().raw(isResource() ? resourceError(code, text) : response(text, /* failed= */ true));
    }

    private boolean isResource() {
        return request.method().equals("resources/read");
    }

    private byte[] resourceError(ErrorCode code, String text) {
        var _ = recordTokens(text, /* failed= */ true);
        // Statuses below 429 are the caller's mistakes. Rate limits and server failures are reported as internal
        // errors.
        JsonRpcException error = code.httpStatus() == 404
                ? request.unknownResource(request.text("uri"), text)
                : new JsonRpcException(
                        200,
                        code.httpStatus() < 429 ? JsonRpcException.INVALID_PARAMS : JsonRpcException.INTERNAL_ERROR,
                        text);
        return error.response(request.id()).toString().getBytes(UTF_8);
    }

    private byte[] response(String text, boolean failed) {
        ObjectNode result = object();
        if (isResource()) {
            result.putArray("contents")
                    .addObject()
                    .put("uri", request.text("uri"))
                    .put("mimeType", "application/json")
                    .put("text", text);
            request.cacheable(result, 0);
        } else {
            result.putArray("content").addObject().put("type", "text").put("text", text);
            result.put("isError", failed);
        }
        result.putObject("_meta")
                .put(META_KEY_PREFIX + "tokens", recordTokens(text, failed))
                .put(META_KEY_PREFIX + "tier", input.tier().text())
                .put(META_KEY_PREFIX + "budget", input.tier().tokensMax());
        return request.response(result);
    }

    private int recordTokens(String text, boolean failed) {
        int tokens = LlmTokenEstimator.count(text);
        metrics.record(tool.name(), input.tier().text(), failed, tokens);
        return tokens;
    }

    private static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }
}
