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

/** The providers of the server, and the choices of projects among them: {@code NAME} or {@code NAME:MODEL}. Thread-safe. */
final class AiProviderRegistry {
    record Chosen(List<String> providers) {}

    private static final ProjectMetadataStore.Kind<Chosen> KIND = new ProjectMetadataStore.Kind<>("ai", Chosen.class);

    private final ProjectMetadataStore metadata;
    private final AiSettings settings;
    private final Map<String, AiProviderClient> providers = new LinkedHashMap<>();

    AiProviderRegistry(LogProjectStore store, HttpAndMailTransport outboundTransport) {
        metadata = store.metadata();
        settings = store.settings().ai();
        for (AiSettings.Provider each : settings.providers()) {
            providers.put(
                    each.name(),
                    new AiProviderClient(each, settings, outboundTransport, store.counters().ai, store.clock()));
        }
    }

    Collection<AiProviderClient> all() {
        return providers.values();
    }

    /** In the order in which they are asked. */
    List<String> of(String project) {
        return of(metadata.project(project));
    }

    List<String> of(LogProjectDefinition project) {
        return own(project).orElse(settings.defaults());
    }

    /** @throws SynapException PROJECT_NOT_FOUND */
    Optional<List<String>> own(String project) {
        return own(metadata.project(project));
    }

    private Optional<List<String>> own(LogProjectDefinition project) {
        return metadata.find(KIND, project.id(), "").map(Chosen::providers);
    }

    /** @param order empty to use the default of the server */
    void set(String project, Optional<List<String>> order) {
        order.flatMap(given -> AiSettings.validateChoices(given, settings.providers())).ifPresent(problem -> {
            throw ExtensionRequest.invalid(problem);
        });
        metadata.addToProject(
                project,
                () -> order.ifPresentOrElse(
                        given -> metadata.put(KIND, project, "", new Chosen(given)),
                        () -> metadata.remove(KIND, project, "")));
    }

    /** @throws AiProviderFailure if the settings have changed since the project has chosen it */
    AiProviderClient provider(String choice) {
        Optional<String> problem = AiSettings.validateChoices(List.of(choice), settings.providers());
        AiProviderClient found = providers.get(choice.split(":", 2)[0]);
        if (found == null || problem.isPresent()) {
            throw new AiProviderFailure(AiProviderFailure.Kind.MISCONFIGURED, problem.orElseThrow());
        }
        return found;
    }

    String model(String choice) {
        return provider(choice).declared.modelOf(choice);
    }

    SynapException none(String project) {
        return new SynapException(
                ErrorCode.AI_NOT_CONFIGURED,
                providers.isEmpty()
                        ? "the server has no AI provider; declare one in logs.ai.providers, and choose it for the"
                                + " project"
                        : "the project has no AI provider; choose among " + String.join(", ", providers.keySet())
                                + " with PUT /api/v1/projects/" + project + "/ai");
    }
}
