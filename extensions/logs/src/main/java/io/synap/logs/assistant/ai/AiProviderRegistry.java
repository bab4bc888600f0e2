package io.synap.logs.assistant.ai;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.settings.AiSettings;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Holds the server's AI providers and each project's selection, written as {@code NAME} or {@code NAME:MODEL}.
 * Thread-safe.
 */
final class AiProviderRegistry {
    record Chosen(List<String> providers) {}

    private static final ProjectMetadataStore.Kind<Chosen> KIND = new ProjectMetadataStore.Kind<>("ai", Chosen.class);

    private final ProjectMetadataStore metadata;
    private final AiSettings settings;
    private final Map<String, AiProviderClient> providers = new LinkedHashMap<>();

    AiProviderRegistry(LogProjectStore store, HttpAndMailTransport outboundTransport) {
        metadata = store.metadata();
        settings = store.settings().ai();
        for (AiSettings.Provider provider : settings.providers()) {
            providers.put(
                    provider.name(),
                    new AiProviderClient(provider, settings, outboundTransport, store.counters().ai, store.clock()));
        }
    }

    Collection<AiProviderClient> all() {
        return providers.values();
    }

    /** Returns the project's providers in fallback order. */
    List<String> fallbackOrder(String project) {
        return fallbackOrder(metadata.project(project));
    }

    List<String> fallbackOrder(LogProjectDefinition project) {
        return projectOverride(project).orElse(settings.defaults());
    }

    /**
     * Returns the project's explicit selection, or empty if it uses the default.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    Optional<List<String>> projectOverride(String project) {
        return projectOverride(metadata.project(project));
    }

    private Optional<List<String>> projectOverride(LogProjectDefinition project) {
        return metadata.find(KIND, project.id(), "").map(Chosen::providers);
    }

    /** @param order empty to use the default of the server */
    void set(String project, Optional<List<String>> order) {
        order.flatMap(choices -> AiSettings.validateChoices(choices, settings.providers()))
                .ifPresent(problem -> {
                    throw ExtensionRequest.invalid(problem);
                });
        metadata.addToProject(
                project,
                () -> order.ifPresentOrElse(
                        choices -> metadata.put(KIND, project, "", new Chosen(choices)),
                        () -> metadata.remove(KIND, project, "")));
    }

    /** @throws AiProviderFailure if the choice is no longer valid under the current settings */
    AiProviderClient provider(String choice) {
        Optional<String> problem = AiSettings.validateChoices(List.of(choice), settings.providers());
        AiProviderClient client = providers.get(choice.split(":", 2)[0]);
        if (client == null || problem.isPresent()) {
            throw new AiProviderFailure(AiProviderFailure.Kind.MISCONFIGURED, problem.orElseThrow());
        }
        return client;
    }

    String model(String choice) {
        return provider(choice).providerSettings.modelOf(choice);
    }

    SynapException notConfiguredError(String project) {
        return new SynapException(
                ErrorCode.AI_NOT_CONFIGURED,
                providers.isEmpty()
                        ? "the server has no AI provider; declare one in logs.ai.providers, and choose it for the"
                                + " project"
                        : "the project has no AI provider; choose among " + String.join(", ", providers.keySet())
                                + " with PUT /api/v1/projects/" + project + "/ai");
    }
}
