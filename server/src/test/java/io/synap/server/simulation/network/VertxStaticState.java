package io.synap.server.simulation.network;

import io.netty.resolver.DefaultAddressResolverGroup;
import io.vertx.core.impl.CleanerProvider;
import io.vertx.core.impl.deployment.DefaultDeploymentManager;
import java.lang.ref.Cleaner;
import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicLong;

/** Resets the static state that Netty and Vert.x would carry into the next simulation. For the carrier thread only. */
final class VertxStaticState {
    private VertxStaticState() {}

    static void reset() {
        try {
            // The hashes of deployment IDs decide the order in which verticles stop.
            ((AtomicLong) field(DefaultDeploymentManager.class, "nextId").get(null)).set(0);
            // A running cleaner would close clients at times that the garbage collector chooses.
            field(CleanerProvider.class, "cleaner")
                    .set(CleanerProvider.INSTANCE, Cleaner.create(_ -> new Thread("unused") {
                        @Override
                        public void start() {}
                    }));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of Vert.x has other static fields", e);
        }
        // The resolver group retains every event loop that did not terminate.
        DefaultAddressResolverGroup.INSTANCE.close();
    }

    private static Field field(Class<?> owner, String name) throws NoSuchFieldException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
