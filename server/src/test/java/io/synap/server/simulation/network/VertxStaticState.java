package io.synap.server.simulation.network;

import io.netty.resolver.DefaultAddressResolverGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.vertx.core.impl.deployment.DefaultDeploymentManager;
import java.lang.reflect.Field;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** Keeps the static state of Netty and Vert.x from connecting one simulation with the next. For the carrier thread. */
final class VertxStaticState {
    private VertxStaticState() {}

    static void reset() {
        try {
            // The global executor reports the termination of event loops. Its thread would belong to the process that
            // happens to start it, so its tasks run in the caller instead.
            GlobalEventExecutor executor = GlobalEventExecutor.INSTANCE;
            ((AtomicBoolean) field(GlobalEventExecutor.class, "started").get(executor)).set(true);
            field(GlobalEventExecutor.class, "taskQueue").set(executor, new CallerRunsQueue());
            // The hashes of deployment IDs decide the order in which verticles stop.
            ((AtomicLong) field(DefaultDeploymentManager.class, "nextId").get(null)).set(0);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of Netty or Vert.x has other static fields", e);
        }
        // The resolver group retains every event loop that did not terminate.
        DefaultAddressResolverGroup.INSTANCE.close();
    }

    private static Field field(Class<?> owner, String name) throws NoSuchFieldException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private static final class CallerRunsQueue extends LinkedBlockingQueue<Runnable> {
        private static final long serialVersionUID = 1;

        @Override
        public boolean add(Runnable task) {
            task.run();
            return true;
        }
    }
}
