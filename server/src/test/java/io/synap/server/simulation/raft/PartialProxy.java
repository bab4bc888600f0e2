package io.synap.server.simulation.raft;

import java.io.IOException;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/** Implements the few methods that Synap calls of one of Ratis' wide interfaces. Stateless. */
final class PartialProxy {
    @FunctionalInterface
    interface Methods {
        @Nullable
        Object call(String name, Object[] arguments) throws IOException;
    }

    private PartialProxy() {}

    static <T> T of(Class<T> type, Methods methods) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (_, method, arguments) -> methods.call(method.getName(), arguments)));
    }

    /** Returns an error, because production code tolerates the unchecked exceptions of Ratis. */
    static AssertionError unsupported(String method) {
        return new AssertionError("the Raft model does not implement " + method);
    }
}
