package io.synap.server.extension;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.LogCommand;
import io.synap.server.core.command.LogCommandCatalogue;
import io.synap.server.lifecycle.TestServer;
import io.synap.server.lifecycle.extension.ExtensionRuntime;
import java.lang.reflect.Field;
import java.util.Map;
import java.util.Set;

/** A command of the catalogue, for tests of what the server does around a handler that the test controls. */
public record StubLogCommand(LogCommand command, String path) {
    /** The first one with only this trait, and a route with this method. */
    public static StubLogCommand of(String method, LogCommand.Trait trait) {
        return LogCommandCatalogue.DECLARED.stream()
                .filter(command -> command.traits().equals(Set.of(trait)))
                .flatMap(command -> command.routes().stream()
                        .filter(route -> route.method().equals(method))
                        .map(route -> new StubLogCommand(command, route.path().replaceAll("\\{\\w+}", "s3cret"))))
                .findFirst()
                .orElseThrow();
    }

    /** Replaces its handler. Not for the shared server. */
    @SuppressWarnings("unchecked")
    public void answers(LogServerFixture server, ExtensionHandler handler) {
        try {
            Field handlers = ExtensionRuntime.class.getDeclaredField("handlers");
            handlers.setAccessible(true);
            ((Map<LogCommand, ExtensionHandler>)
                            handlers.get(TestServer.logs(server.server()).runtime()))
                    .put(command, handler);
        } catch (ReflectiveOperationException changed) {
            throw new LinkageError("ExtensionRuntime has no field with its handlers", changed);
        }
    }
}
