package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;

/** The commands and fields of AI providers. Immutable. */
public final class AiProviderDescriptors {
    public static final Field PROVIDER = string("provider", "The name of a provider in the settings of the server.");
    private static final Field MODEL =
            string("model", "The name of the model at the provider; empty if a choice must name one.");
    public static final Field PROVIDERS = array(
            "providers",
            STRING,
            "The providers in fallback order, each as NAME or NAME:MODEL. An empty list disables AI.");
    static final Field INPUT_TOKENS =
            integer("input_tokens", "The number of input tokens that the provider reported; 0 if unknown.");
    static final Field OUTPUT_TOKENS =
            integer("output_tokens", "The number of output tokens that the provider reported; 0 if unknown.");

    private static final FieldSchema AI_PROVIDER_TYPE = type(
            "AiProvider",
            PROVIDER,
            string("type", "The protocol of the provider.")
                    .oneOf("openai", "anthropic", "gemini", "openrouter", "compatible"),
            MODEL);
    private static final FieldSchema CIRCUIT_BREAKER_TYPE = type(
            "CircuitBreaker",
            PROVIDER,
            string("state", "An open breaker refuses calls, and one that is half open admits one.")
                    .oneOf("closed", "open", "half_open"),
            integer("failures", "The number of consecutive failures."),
            integer("retry_in_ms", "The time until an open breaker is half open."),
            string("last_error", "The last failure that has counted; empty if there was none."));
    private static final FieldSchema PROVIDER_CHOICE = FieldSchema.of(
            PROVIDERS,
            flag("is_default", "Whether the project has made no choice, so that logs.ai.default_providers applies."),
            array("available", AI_PROVIDER_TYPE, "The providers of the server."));
    private static final Field BREAKERS = array(
            "breakers",
            CIRCUIT_BREAKER_TYPE,
            "One for each provider, and one as NAME:MODEL for each other model that has failures.");

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newGroup();
    private static final CommandGroup SCOPED = ExtensionDescriptorFactory.onProject(ALL);
    private static final CommandGroup READING = ExtensionDescriptorFactory.onServer(ALL, RedisCommandFlag.READONLY);

    public static final CommandSpec GET_AI = SCOPED.read("logs.get_ai", "Shows the AI providers of a project.")
            .returns(PROJECT, PROVIDER_CHOICE)
            .route(CommandRoute.get(PROJECT_PATH + "/ai"));
    public static final CommandSpec SET_AI = SCOPED.configure(
                    "logs.set_ai", "Chooses the AI providers of a project, in their order.")
            .takes(optional(PROVIDERS))
            .returns(PROJECT, PROVIDER_CHOICE)
            .route(CommandRoute.put(PROJECT_PATH + "/ai"));
    public static final CommandSpec RESET_AI = SCOPED.configure(
                    "logs.reset_ai", "Lets a project use the default AI providers of the server.")
            .returns(PROJECT, PROVIDER_CHOICE)
            .route(CommandRoute.delete(PROJECT_PATH + "/ai"))
            .auditedAsAdministrative();
    public static final CommandSpec TEST_AI = SCOPED.configure(
                    "logs.test_ai", "Asks the AI providers of a project a question without logs.")
            .rateLimitedAs(RateLimitClass.AI)
            .with(CommandTrait.SLOW, CommandTrait.WAITS)
            .returns(
                    string("text", "The answer of the model."),
                    PROVIDER,
                    MODEL,
                    INPUT_TOKENS,
                    OUTPUT_TOKENS,
                    number("cost", "The cost at the configured prices; null if they have none for the model.")
                            .orNull(),
                    flag("cached", "Whether the answer is from the cache."),
                    flag("truncated", "Whether the limit of tokens or a filter of the provider has ended the text."))
            .route(CommandRoute.post(PROJECT_PATH + "/ai/test"));
    public static final CommandSpec LIST_BREAKERS = READING.admin(
                    "logs.list_breakers", "Shows the circuit breakers of the AI providers.")
            .returns(BREAKERS)
            .route(CommandRoute.get("/api/v1/circuit-breakers").paginating("breakers"));
    // Breakers and the cache are node-local memory, so resetting them is not a write command.
    public static final CommandSpec RESET_BREAKERS = READING.admin(
                    "logs.reset_breakers", "Closes the circuit breaker of one AI provider, or all.")
            .takes(optional(PROVIDER))
            .returns(BREAKERS)
            .route(CommandRoute.post("/api/v1/circuit-breakers/reset"));
    public static final CommandSpec CLEAR_CACHE = READING.admin(
                    "logs.clear_cache", "Removes all cached answers of AI providers.")
            .returns(integer("cleared", "How many answers were removed."))
            .route(CommandRoute.post("/api/v1/cache/clear"));

    private AiProviderDescriptors() {}
}
