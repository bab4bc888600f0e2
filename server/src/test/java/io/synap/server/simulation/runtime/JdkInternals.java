package io.synap.server.simulation.runtime;

import static java.lang.invoke.MethodType.methodType;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * The private parts of the JDK that the simulator calls: continuations, and the identity and status of a thread. A
 * virtual thread cannot serve instead, because Netty and Vert.x have their own subclasses of {@link Thread}. No state.
 */
final class JdkInternals {
    // The thread states of the JVM Tool Interface.
    private static final int ALIVE_AND_RUNNABLE = 0x5;
    private static final int TERMINATED = 0x2;

    private static final MethodHandle NEW_CONTINUATION;
    private static final MethodHandle RUN;
    private static final MethodHandle YIELD;
    private static final MethodHandle STACK_WALKER;
    private static final MethodHandle SET_CURRENT_THREAD;
    private static final MethodHandle EXIT;
    private static final VarHandle FIELD_HOLDER;
    private static final VarHandle THREAD_STATUS;

    static {
        try {
            Class<?> continuation = Class.forName("jdk.internal.vm.Continuation");
            Class<?> scopeType = Class.forName("jdk.internal.vm.ContinuationScope");
            Class<?> holder = Class.forName("java.lang.Thread$FieldHolder");
            Object scope = scopeType.getConstructor(String.class).newInstance("simulation");
            MethodHandles.Lookup lookup = MethodHandles.lookup();
            NEW_CONTINUATION = lookup.findConstructor(continuation, methodType(void.class, scopeType, Runnable.class))
                    .bindTo(scope);
            RUN = lookup.findVirtual(continuation, "run", methodType(void.class))
                    .asType(methodType(void.class, Object.class));
            YIELD = lookup.findStatic(continuation, "yield", methodType(boolean.class, scopeType))
                    .bindTo(scope);
            STACK_WALKER = lookup.findVirtual(continuation, "stackWalker", methodType(StackWalker.class));
            MethodHandles.Lookup inThread = MethodHandles.privateLookupIn(Thread.class, lookup);
            SET_CURRENT_THREAD =
                    inThread.findVirtual(Thread.class, "setCurrentThread", methodType(void.class, Thread.class));
            EXIT = inThread.findVirtual(Thread.class, "exit", methodType(void.class));
            FIELD_HOLDER = inThread.findVarHandle(Thread.class, "holder", holder);
            THREAD_STATUS = inThread.findVarHandle(holder, "threadStatus", int.class);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("simulated threads need a JDK 25 that SimulationJvm has started", e);
        }
    }

    private JdkInternals() {}

    static Object newContinuation(Runnable body) {
        try {
            return NEW_CONTINUATION.invoke(body);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /** Runs a continuation until it yields. Meanwhile {@link Thread#currentThread} returns {@code identity}. */
    static void runAs(Thread carrier, Thread identity, Object continuation) {
        try {
            SET_CURRENT_THREAD.invokeExact(carrier, identity);
            try {
                RUN.invokeExact(continuation);
            } finally {
                SET_CURRENT_THREAD.invokeExact(carrier, carrier);
            }
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    static void yieldContinuation() {
        try {
            var _ = (boolean) YIELD.invokeExact();
        } catch (Throwable e) {
            throw new AssertionError("a thread has blocked in a static initializer or in a call from native code", e);
        }
    }

    static StackWalker stackOf(Object continuation) {
        try {
            return (StackWalker) STACK_WALKER.invoke(continuation);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    static void markStarted(Thread thread) {
        THREAD_STATUS.set(FIELD_HOLDER.get(thread), ALIVE_AND_RUNNABLE);
    }

    static void markTerminated(Thread thread) {
        THREAD_STATUS.set(FIELD_HOLDER.get(thread), TERMINATED);
        try {
            EXIT.invokeExact(thread);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }
}
