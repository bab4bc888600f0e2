package io.synap.server.lifecycle.extension;

import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.job.BuiltInJobs;
import io.synap.protocol.command.CommandSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The services of the enabled extensions in one server. They stop in the reverse order of their start. Thread-safe. */
public final class ExtensionRuntime {
    private final ExtensionContext context;
    private final List<ExtensionService> services = new ArrayList<>();
    private final Map<CommandSpec, ExtensionHandler> handlers = new HashMap<>();

    /** Creates the services without starting them. */
    ExtensionRuntime(List<Extension> extensions, ExtensionContext context) {
        this.context = context;
        context.add(new BuiltInJobs());
        for (Extension extension : extensions) {
            ExtensionService service = extension.newService(context, handlers::put);
            context.add(service);
            services.add(service);
        }
    }

    /** A service, or another component of the context. */
    public <T> T get(Class<T> type) {
        return context.get(type);
    }

    <T> Optional<T> find(Class<T> type) {
        return context.find(type);
    }

    ExtensionHandler handler(CommandSpec command) {
        return Objects.requireNonNull(handlers.get(command), command.name());
    }

    public synchronized void start() {
        services.forEach(ExtensionService::start);
    }

    public synchronized void stop() {
        services.reversed().forEach(ExtensionService::stop);
    }

    void standBy() {
        services.forEach(ExtensionService::standBy);
    }

    void close() {
        stop();
        services.reversed().forEach(ExtensionService::close);
    }
}
