package io.synap.server.extension;

import io.synap.extension.command.ExtensionHandler;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.lifecycle.extension.ExtensionRuntime;
import java.lang.reflect.Field;
import java.util.Map;

/** A command of the catalogue, for tests of what the server does around a handler that the test controls. */
public record StubLogCommand(CommandSpec command, String path) {
    /** With its first route that has this method. */
    public static StubLogCommand of(String method, CommandSpec command) {
        return command.routes().stream()
                .filter(route -> route.method().equals(method))
                .map(route -> new StubLogCommand(command, route.template().replaceAll("\\{\\w+}", "s3cret")))
                .findFirst()
                .orElseThrow();
    }

    /** Replaces its handler. Not for the shared server. */
    @SuppressWarnings("unchecked")
    public void answers(LogServerFixture server, ExtensionHandler handler) {
        try {
            Field handlers = ExtensionRuntime.class.getDeclaredField("handlers");
            handlers.setAccessible(true);
            ((Map<CommandSpec, ExtensionHandler>)
                            handlers.get(server.extensions().getOrStartRuntime()))
                    .put(command, handler);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("ExtensionRuntime has no field with its handlers", e);
        }
    }
}
