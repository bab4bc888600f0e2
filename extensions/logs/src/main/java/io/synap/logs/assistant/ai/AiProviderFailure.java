package io.synap.logs.assistant.ai;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.http.RetryAfterHeader;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Why a provider call failed, and what the user can do. */
final class AiProviderFailure extends RuntimeException {
    /** Its name in lower case is the status in the metrics. */
    enum Kind {
        /** Only this request is wrong, so it does not count for the circuit breaker. */
        REFUSED(false),
        /** The key or the address is wrong, for every project. */
        MISCONFIGURED(false),
        QUOTA(false),
        RATE_LIMITED(true),
        FAILED(true),
        TIMEOUT(true),
        DAILY_LIMIT(true),
        BREAKER_OPEN(true);

        /** Whether the same request can succeed later. */
        final boolean mayPass;

        Kind(boolean mayPass) {
            this.mayPass = mayPass;
        }
    }

    private static final Pattern USAGE_OPTION = Pattern.compile("stream_options|include_usage");

    /** The errors in a stream have no status. OpenAI and Anthropic name them. */
    private static final Map<String, Integer> STATUS_BY_TYPE = Map.of(
            "invalid_request_error", 400,
            "authentication_error", 401,
            "billing_error", 402,
            "permission_error", 403,
            "not_found_error", 404,
            "rate_limit_error", 429);

    final Kind kind;

    /** The wait that the provider asks for. */
    final Duration retryAfter;

    AiProviderFailure(Kind kind, String message) {
        this(kind, message, Duration.ZERO);
    }

    AiProviderFailure(Kind kind, String message, Duration retryAfter) {
        super(message, null, false, false);
        this.kind = kind;
        this.retryAfter = retryAfter;
    }

    /** Some servers with OpenAI's protocol refuse the option that asks for the count of tokens. */
    boolean refusesUsage() {
        return kind == Kind.REFUSED
                && USAGE_OPTION.matcher(String.valueOf(getMessage())).find();
    }

    static int statusOf(JsonNode error) {
        int code = error.path("code").asInt();
        return code >= 400
                ? code
                : STATUS_BY_TYPE.getOrDefault(error.path("type").asText(), 500);
    }

    /**
     * @param error the member {@code error} of the answer
     * @param said its message, without the key
     */
    static AiProviderFailure of(int status, JsonNode error, String said, Duration retryAfter) {
        String all = error.toString().toLowerCase(Locale.ROOT);
        String answer = " (" + status + (said.isBlank() ? "" : ": " + said) + "); ";
        // Gemini answers a wrong key with 400. Such messages quote a part of the key.
        if (status == 401 || all.contains("api_key_invalid")) {
            return new AiProviderFailure(
                    Kind.MISCONFIGURED,
                    "the provider does not accept the key (" + status + "); correct it in the server's settings");
        }
        if (status == 402 || all.contains("insufficient_quota") || all.contains("credit balance is too low")) {
            return new AiProviderFailure(
                    Kind.QUOTA, "the quota is used up" + answer + "add credit, or choose another provider");
        }
        if (status == 404 || all.contains("model_not_found") || all.contains("not a valid model")) {
            return new AiProviderFailure(
                    Kind.REFUSED,
                    said.isBlank()
                            ? "the provider does not know the path" + answer + "check its url, which often ends in /v1"
                            : "the provider does not know the model" + answer + "choose another");
        }
        if (status == 429) {
            String when = retryAfter.isZero() ? "later" : "in " + retryAfter.toSeconds() + " s";
            return new AiProviderFailure(
                    Kind.RATE_LIMITED, "a rate limit or quota is reached" + answer + "try again " + when, retryAfter);
        }
        if (status >= 500 || status == 408) {
            return new AiProviderFailure(
                    Kind.FAILED, "the provider has failed" + answer + "try again later", retryAfter);
        }
        return status >= 400
                ? new AiProviderFailure(
                        Kind.REFUSED,
                        "the provider refuses the request" + answer + "ask for less, or choose another model")
                : new AiProviderFailure(
                        Kind.MISCONFIGURED,
                        "the provider has answered " + status + ", and redirects are not followed; correct its url");
    }

    /** From the header, which has seconds or a date, or from the details of Gemini's error. It is rounded up. */
    static Duration retryAfter(String header, JsonNode error, Instant now) {
        return RetryAfterHeader.parse(
                header.isEmpty() ? error.findPath("retryDelay").asText() : header, now);
    }
}
