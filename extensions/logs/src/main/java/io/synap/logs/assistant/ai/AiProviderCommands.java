package io.synap.logs.assistant.ai;

import static io.synap.logs.descriptor.AiProviderDescriptors.PROVIDER;
import static io.synap.logs.descriptor.AiProviderDescriptors.PROVIDERS;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.descriptor.AiProviderDescriptors;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The commands for the providers of a project, and for the breakers and the cache of this server. Thread-safe. */
record AiProviderCommands(AiGateway ai, AiProviderRegistry providerRegistry) {
    private record Shown(String project, List<String> providers, boolean isDefault, List<Offered> available) {}

    /** Without the address and the key. */
    private record Offered(String provider, String type, String model) {}

    private static final int TEST_TOKENS = 1024;

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(AiProviderDescriptors.GET_AI, request -> shown(request.project()));
        handlers.add(AiProviderDescriptors.SET_AI, request -> choose(request, Optional.of(order(request))));
        handlers.add(AiProviderDescriptors.RESET_AI, request -> choose(request, Optional.empty()));
        handlers.add(AiProviderDescriptors.TEST_AI, this::test);
        handlers.add(AiProviderDescriptors.LIST_BREAKERS, _ -> breakers());
        handlers.add(AiProviderDescriptors.RESET_BREAKERS, this::resetBreakers);
        handlers.add(
                AiProviderDescriptors.CLEAR_CACHE,
                _ -> ExtensionReply.of(Map.of("cleared", ai.cache().clear())));
    }

    private static List<String> order(ExtensionRequest request) {
        JsonNode given = request.json(PROVIDERS);
        if ((request.has(PROVIDERS) && !given.isArray()) || !given.valueStream().allMatch(JsonNode::isTextual)) {
            throw ExtensionRequest.invalid("providers must be a list of names, each with an optional :MODEL");
        }
        return given.valueStream().map(JsonNode::textValue).toList();
    }

    private ExtensionReply choose(ExtensionRequest request, Optional<List<String>> order) {
        providerRegistry.set(request.project(), order);
        String chosen = String.join(",", providerRegistry.of(request.project()));
        request.caller().audit("ai.chosen", Map.of("project", request.project(), "providers", chosen));
        return shown(request.project());
    }

    private ExtensionReply shown(String project) {
        List<Offered> available = providerRegistry.all().stream()
                .map(each -> each.declared)
                .map(each -> new Offered(each.name(), each.type().name().toLowerCase(Locale.ROOT), each.model()))
                .toList();
        return ExtensionReply.of(
                new Shown(project, providerRegistry.of(project), providerRegistry.own(project).isEmpty(), available));
    }

    private ExtensionReply test(ExtensionRequest request) throws IOException {
        AiGateway.Options options = new AiGateway.Options(TEST_TOKENS, true, request.caller()::isDisconnected);
        return ExtensionReply.of(ai.generate(
                request.project(), "", List.of(AiGateway.Message.user("Answer with the word OK.")), options, null));
    }

    private ExtensionReply breakers() {
        return ExtensionReply.of(Map.of(
                "breakers",
                providerRegistry.all().stream().flatMap(each -> each.breakers().stream()).toList()));
    }

    private ExtensionReply resetBreakers(ExtensionRequest request) {
        List<AiProviderClient> named = providerRegistry.all().stream()
                .filter(each -> request.text(PROVIDER, each.declared.name())
                        .split(":", 2)[0]
                        .equals(each.declared.name()))
                .toList();
        if (named.isEmpty() && request.has(PROVIDER)) {
            throw ExtensionRequest.invalid(
                    "the server has no provider with this name; leave it out to reset all breakers");
        }
        named.forEach(AiProviderClient::resetBreakers);
        return breakers();
    }
}
