package io.synap.logs.assistant.ai;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.LogCommand.Trait;
import io.synap.extension.command.ProjectPermission;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The commands for the providers of a project, and for the breakers and the cache of this server. Thread-safe. */
record AiCommands(AiGateway ai, AiProviderRegistry choices) {
    private record Shown(String project, List<String> providers, boolean isDefault, List<Offered> available) {}

    /** Without the address and the key. */
    private record Offered(String provider, String type, String model) {}

    private static final int TEST_TOKENS = 1024;
    private static final String PATH = LogCommand.PROJECT + "/ai";
    private static final String SHOWN = "project:string providers:array is_default:boolean available:array";

    private static final LogCommand GET = LogCommand.of(
                    "logs.get_ai", ProjectPermission.READ, "Shows the AI providers of a project.")
            .at("GET", PATH)
            .takes("project:string")
            .answers(SHOWN);
    private static final LogCommand SET = LogCommand.of(
                    "logs.set_ai",
                    ProjectPermission.CONFIGURE,
                    "Chooses the AI providers of a project, in their order.")
            .at("PUT", PATH)
            .takes("project:string providers?:array")
            .answers(SHOWN);
    private static final LogCommand RESET = LogCommand.of(
                    "logs.reset_ai",
                    ProjectPermission.CONFIGURE,
                    "Lets a project use the default AI providers of the server.")
            .at("DELETE", PATH)
            .takes("project:string")
            .answers(SHOWN);
    private static final LogCommand TEST = LogCommand.of(
                    "logs.test_ai",
                    ProjectPermission.CONFIGURE,
                    "Asks the AI providers of a project a question without logs.")
            .with(Trait.AI)
            .at("POST", PATH + "/test")
            .takes("project:string")
            .answers("text:string provider:string model:string input_tokens:integer output_tokens:integer cost:any"
                    + " cached:boolean truncated:boolean");

    // What these change is on the heap of one server, so they do not count as writes.
    private static final LogCommand BREAKERS = LogCommand.of(
                    "logs.list_breakers", ProjectPermission.READ, "Shows the circuit breakers of the AI providers.")
            .with(Trait.ADMINISTERS)
            .at("GET", "/api/v1/circuit-breakers")
            .answers("breakers:array");
    private static final LogCommand RESET_BREAKERS = LogCommand.of(
                    "logs.reset_breakers",
                    ProjectPermission.READ,
                    "Closes the circuit breaker of one AI provider, or all.")
            .with(Trait.ADMINISTERS)
            .at("POST", "/api/v1/circuit-breakers/reset")
            .takes("provider?:string")
            .answers("breakers:array");
    private static final LogCommand CLEAR = LogCommand.of(
                    "logs.clear_cache", ProjectPermission.READ, "Removes all cached answers of AI providers.")
            .with(Trait.ADMINISTERS)
            .at("POST", "/api/v1/cache/clear")
            .answers("cleared:integer");

    static final List<LogCommand> COMMANDS = List.of(GET, SET, RESET, TEST, BREAKERS, RESET_BREAKERS, CLEAR);

    Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                GET, request -> shown(request.project()),
                SET, request -> choose(request, Optional.of(order(request))),
                RESET, request -> choose(request, Optional.empty()),
                TEST, this::test,
                BREAKERS, _ -> breakers(),
                RESET_BREAKERS, this::resetBreakers,
                CLEAR, _ -> ExtensionReply.of(Map.of("cleared", ai.cache().clear())));
    }

    private static List<String> order(ExtensionRequest request) {
        JsonNode given = request.arguments().path("providers");
        if ((request.has("providers") && !given.isArray())
                || !given.valueStream().allMatch(JsonNode::isTextual)) {
            throw ExtensionRequest.invalid("providers must be a list of names, each with an optional :MODEL");
        }
        return given.valueStream().map(JsonNode::textValue).toList();
    }

    private ExtensionReply choose(ExtensionRequest request, Optional<List<String>> order) {
        choices.set(request.project(), order);
        String chosen = String.join(",", choices.of(request.project()));
        request.caller().audit("ai.chosen", Map.of("project", request.project(), "providers", chosen));
        return shown(request.project());
    }

    private ExtensionReply shown(String project) {
        List<Offered> available = choices.all().stream()
                .map(each -> each.declared)
                .map(each -> new Offered(each.name(), each.type().name().toLowerCase(Locale.ROOT), each.model()))
                .toList();
        return ExtensionReply.of(
                new Shown(project, choices.of(project), choices.own(project).isEmpty(), available));
    }

    private ExtensionReply test(ExtensionRequest request) throws IOException {
        AiGateway.Options options = new AiGateway.Options(TEST_TOKENS, true, request.caller()::isGone);
        return ExtensionReply.of(ai.generate(
                request.project(), "", List.of(AiGateway.Message.user("Answer with the word OK.")), options, null));
    }

    private ExtensionReply breakers() {
        return ExtensionReply.of(Map.of(
                "breakers",
                choices.all().stream().flatMap(each -> each.breakers().stream()).toList()));
    }

    private ExtensionReply resetBreakers(ExtensionRequest request) {
        List<AiProviderClient> named = choices.all().stream()
                .filter(each -> request.text("provider", each.declared.name())
                        .split(":", 2)[0]
                        .equals(each.declared.name()))
                .toList();
        if (named.isEmpty() && request.has("provider")) {
            throw ExtensionRequest.invalid(
                    "the server has no provider with this name; leave it out to reset all breakers");
        }
        named.forEach(AiProviderClient::resetBreakers);
        return breakers();
    }
}
