package io.synap.server.simulation.runtime;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.lang.reflect.AccessFlag;
import java.nio.charset.StandardCharsets;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The Java agent that selects the classes for {@link ClassRewriter}. No state. */
public final class SimulationAgent implements ClassFileTransformer {
    /** The JDK's classes that block, read a clock or draw random numbers on behalf of the server. */
    private static final List<String> JDK_CLASSES = List.of(
            "java.lang.Thread",
            "java.lang.ThreadBuilders",
            "java.lang.ThreadBuilders$BoundVirtualThread",
            "java.security.SecureRandom",
            "java.time.Clock",
            "java.time.Clock$SystemClock",
            "java.time.Clock$SystemInstantSource",
            "java.util.Date",
            "java.util.ImmutableCollections$MapN$MapNIterator",
            "java.util.ImmutableCollections$Set12",
            "java.util.ImmutableCollections$Set12$1",
            "java.util.ImmutableCollections$SetN$SetNIterator",
            "java.util.Random",
            "java.util.concurrent.AbstractExecutorService",
            "java.util.concurrent.CompletableFuture",
            "java.util.concurrent.CompletableFuture$Signaller",
            "java.util.concurrent.ConcurrentHashMap$TreeBin",
            "java.util.concurrent.ForkJoinPool",
            "java.util.concurrent.FutureTask",
            "java.util.concurrent.LinkedTransferQueue$DualNode",
            "java.util.concurrent.ScheduledThreadPoolExecutor",
            "java.util.concurrent.ScheduledThreadPoolExecutor$ScheduledFutureTask",
            "java.util.concurrent.ThreadLocalRandom",
            "java.util.concurrent.ThreadPerTaskExecutor",
            "java.util.concurrent.TimeUnit",
            "java.util.concurrent.locks.AbstractQueuedLongSynchronizer",
            "java.util.concurrent.locks.AbstractQueuedSynchronizer",
            "java.util.concurrent.locks.AbstractQueuedSynchronizer$ConditionObject",
            "java.util.concurrent.locks.LockSupport");

    /** The JDK's classes that wait on a monitor. Their modifiers change, so they are rewritten when they are loaded. */
    private static final List<String> JDK_CLASSES_WITH_MONITORS = List.of("java/util/Timer", "java/util/TimerThread");

    /** Computes stack maps from class files, because a transformer must not load classes. */
    private static final ClassFile CLASS_FILES = ClassFile.of(ClassFile.ClassHierarchyResolverOption.of(
            ClassHierarchyResolver.ofResourceParsing(ClassLoader.getSystemClassLoader())
                    .cached(ConcurrentHashMap::new)));

    private static final byte MONITORENTER = (byte) 0xC2;

    public static void premain(@Nullable String arguments, Instrumentation instrumentation)
            throws ClassNotFoundException, UnmodifiableClassException {
        List<Class<?>> classes = new ArrayList<>();
        for (String name : JDK_CLASSES) {
            classes.add(Class.forName(name));
        }
        // The JVM loads this class early, but initializes it at its first use, which starts a thread.
        Class.forName("java.lang.VirtualThread");
        JdkHooks.stepHasLoadedClass = true;
        instrumentation.addTransformer(new SimulationAgent(), true);
        instrumentation.retransformClasses(classes.toArray(Class<?>[]::new));
    }

    @Override
    public byte @Nullable [] transform(
            @Nullable ClassLoader loader,
            @Nullable String name,
            @Nullable Class<?> redefined,
            ProtectionDomain domain,
            byte[] bytes) {
        JdkHooks.stepHasLoadedClass = true;
        try {
            if (redefined != null) {
                return new ClassRewriter(ClassFile.of().parse(bytes), false).rewrite(ClassFile.of());
            }
            return name != null && (loader != null || JDK_CLASSES_WITH_MONITORS.contains(name))
                    ? rewriteIfNeeded(name, bytes)
                    : null;
        } catch (RuntimeException | LinkageError e) {
            // The JVM would ignore the exception, and load the class unchanged.
            new IllegalStateException("cannot rewrite " + name, e).printStackTrace();
            Runtime.getRuntime().halt(1);
            throw e;
        }
    }

    /** Searches the raw bytes for method names first, because rewriting every class would take seconds. */
    private static byte @Nullable [] rewriteIfNeeded(String name, byte[] bytes) {
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        // In the constant pool, a name follows its length.
        boolean replacesMonitors = text.contains("\4wait")
                || text.contains("\6notify")
                || text.contains("\11notifyAll")
                || (name.startsWith("io/synap/")
                        && (text.contains("onSpinWait")
                                || mayLock(ClassFile.of().parse(bytes))));
        boolean readsClock =
                text.contains("java/lang/System") && (text.contains("nanoTime") || text.contains("currentTimeMillis"));
        return replacesMonitors
                        || readsClock
                        || text.contains("getUptime")
                        || name.equals(ClassRewriter.VERTX_CLASS)
                        || ClassRewriter.replacesBodiesOf(name)
                ? new ClassRewriter(CLASS_FILES.parse(bytes), replacesMonitors).rewrite(CLASS_FILES)
                : null;
    }

    private static boolean mayLock(ClassModel model) {
        for (MethodModel method : model.methods()) {
            if (method.flags().has(AccessFlag.SYNCHRONIZED)) {
                return true;
            }
            // A synchronized block always has an exception handler.
            if (method.code().orElse(null) instanceof CodeAttribute code
                    && !code.exceptionHandlers().isEmpty()) {
                for (byte opcodeOrOperand : code.codeArray()) {
                    if (opcodeOrOperand == MONITORENTER) {
                        return true;
                    }
                }
            }
        }
        return false;
    }
}
