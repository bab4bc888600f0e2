package io.synap.server.simulation.runtime;

import static java.util.Map.entry;

import java.lang.classfile.AccessFlags;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Rewrites one class so that it calls {@link JdkHooks} during a simulation. Confined to the thread that loads the class. */
final class ClassRewriter {
    /** Chooses the event loop of a foreign thread by that thread's id, which depends on earlier runs. */
    static final String VERTX_CLASS = "io/vertx/core/impl/VertxImpl";

    /** Native, intrinsic and interface methods, whose calls are redirected, with the names of their hooks. */
    private static final Map<String, String> REDIRECTED_CALLS = Map.ofEntries(
            entry("java/lang/System.nanoTime", "nanoTime"),
            entry("java/lang/System.currentTimeMillis", "currentTimeMillis"),
            entry("java/lang/Thread.start0", "start"),
            entry("java/lang/Thread.interrupt0", "wake"),
            entry("java/lang/Thread.sleepNanos0", "sleep"),
            entry("java/lang/Thread.yield0", "reschedule"),
            entry("java/lang/management/RuntimeMXBean.getUptime", "uptimeMillis"),
            entry("jdk/internal/misc/Unsafe.park", "park"),
            entry("jdk/internal/misc/Unsafe.unpark", "unpark"),
            entry("jdk/internal/vm/ContinuationSupport.isSupported", "hasVirtualThreadScheduler"));

    /** The overloads of {@link Object#wait}. */
    private static final Map<String, String> WAIT_HOOKS =
            Map.of("()V", "await", "(J)V", "awaitMillis", "(JI)V", "awaitNanos");

    /** Methods whose bodies are replaced, with their parameter types and the names of their hooks. */
    private static final Map<String, String> REPLACED_BODIES = Map.ofEntries(
            entry("java/lang/Thread.alive()", "isAlive"),
            entry("java/lang/Thread.join(long)", "join"),
            entry("java/time/Clock.currentInstant()", "currentInstant"),
            entry("java/security/SecureRandom.nextBytes(byte[])", "nextBytes"),
            entry("java/util/Random.seedUniquifier()", "nextSeed"),
            entry("java/util/concurrent/ThreadLocalRandom.nextSeed()", "nextLong"),
            entry("java/util/concurrent/ForkJoinPool.execute(Runnable)", "execute"),
            entry(
                    "java/util/concurrent/CompletableFuture.arrangeTimeout(long,CompletableFuture$Timeout)",
                    "arrangeTimeout"),
            entry("java/util/concurrent/CompletableFuture.delayedExecutor(long,TimeUnit)", "delayedExecutor"),
            entry(
                    "java/util/concurrent/CompletableFuture.delayedExecutor(long,TimeUnit,Executor)",
                    "delayedExecutorOn"),
            entry("io/netty/util/concurrent/GlobalEventExecutor.execute(Runnable)", "execute"));

    private static final Set<String> CLASSES_WITH_REPLACED_BODIES = REPLACED_BODIES.keySet().stream()
            .map(method -> method.substring(0, method.indexOf('.')))
            .collect(Collectors.toSet());

    /** The random fields that decide the iteration order of {@code Set.of} and {@code Map.of}, with fixed values. */
    private static final Map<String, ConstantDesc> FIXED_FIELDS = Map.of("SALT32L", 0L, "REVERSE", 0);

    private static final ClassDesc HOOKS = ClassDesc.of(JdkHooks.class.getName());

    private static final Map<String, MethodTypeDesc> HOOK_TYPES = Arrays.stream(JdkHooks.class.getDeclaredMethods())
            .collect(Collectors.toMap(
                    Method::getName,
                    method -> MethodTypeDesc.ofDescriptor(
                            MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                                    .descriptorString())));

    private final ClassModel model;
    private final String className;
    private final boolean replacesMonitors;

    /**
     * Prepares to rewrite a class.
     *
     * @param replacesMonitors whether the class can block while it holds a monitor, or spins
     */
    ClassRewriter(ClassModel model, boolean replacesMonitors) {
        this.model = model;
        this.className = model.thisClass().asInternalName();
        this.replacesMonitors = replacesMonitors;
    }

    static boolean replacesBodiesOf(String className) {
        return CLASSES_WITH_REPLACED_BODIES.contains(className);
    }

    byte[] rewrite(ClassFile options) {
        return options.transformClass(model, (builder, element) -> {
            if (element instanceof MethodModel method && method.code().isPresent()) {
                rewriteMethod(builder, method);
            } else {
                builder.with(element);
            }
        });
    }

    private void rewriteMethod(ClassBuilder owner, MethodModel method) {
        boolean isSynchronized = replacesMonitors && method.flags().has(AccessFlag.SYNCHRONIZED);
        owner.transformMethod(method, (builder, element) -> {
            switch (element) {
                case AccessFlags flags
                when isSynchronized -> builder.withFlags(flags.flagsMask() & ~ClassFile.ACC_SYNCHRONIZED);
                case CodeModel body
                when isSynchronized -> builder.withCode(code -> emitSynchronized(code, method, body));
                case CodeModel body ->
                    builder.withCode(code -> {
                        emitReplacedBody(code, method);
                        body.forEach(instruction -> emit(code, instruction));
                    });
                default -> builder.with(element);
            }
        });
    }

    /** Emits {@code if (isSimulated()) return hook(this, arguments)} if the method has a hook. */
    private void emitReplacedBody(CodeBuilder code, MethodModel method) {
        if (!replacesBodiesOf(className)) {
            return;
        }
        String signature =
                method.methodName().stringValue() + method.methodTypeSymbol().displayDescriptor();
        String hook = REPLACED_BODIES.get(className + "." + signature.substring(0, signature.indexOf(')') + 1));
        if (hook != null) {
            callHook(code, "isSimulated").ifThen(simulated -> {
                int slot = 0;
                for (ClassDesc parameter :
                        Objects.requireNonNull(HOOK_TYPES.get(hook)).parameterList()) {
                    simulated.loadLocal(TypeKind.from(parameter), slot);
                    slot += TypeKind.from(parameter).slotSize();
                }
                callHook(simulated, hook)
                        .return_(TypeKind.from(method.methodTypeSymbol().returnType()));
            });
        }
    }

    /** Emits {@code enterMonitor(this); try { body } finally { exitMonitor(this); }}. */
    private void emitSynchronized(CodeBuilder code, MethodModel method, CodeModel body) {
        callHook(loadLock(code, method), "enterMonitor");
        Label start = code.newBoundLabel();
        for (CodeElement instruction : body) {
            if (instruction instanceof ReturnInstruction) {
                callHook(loadLock(code, method), "exitMonitor");
            }
            emit(code, instruction);
        }
        Label end = code.newBoundLabel();
        callHook(loadLock(code, method), "exitMonitor").athrow().exceptionCatchAll(start, end, end);
    }

    private CodeBuilder loadLock(CodeBuilder code, MethodModel method) {
        return method.flags().has(AccessFlag.STATIC) ? code.ldc(model.thisClass()) : code.aload(0);
    }

    private void emit(CodeBuilder code, CodeElement instruction) {
        switch (instruction) {
            case InvokeInstruction call -> emitCall(code, call);
            case InvokeDynamicInstruction lambda
            when lambda.invokedynamic()
                    .bootstrap()
                    .bootstrapMethod()
                    .reference()
                    .name()
                    .equalsString("metafactory") ->
                code.invokedynamic(lambda.invokedynamic()
                        .asSymbol()
                        .withArgs(lambda.bootstrapArgs().stream()
                                .map(ClassRewriter::redirectClockReference)
                                .toArray(ConstantDesc[]::new)));
            case MonitorInstruction monitor
            when replacesMonitors ->
                callHook(code, monitor.opcode() == Opcode.MONITORENTER ? "enterMonitor" : "exitMonitor");
            case FieldInstruction field
            when className.startsWith("java/util/ImmutableCollections")
                    && FIXED_FIELDS.containsKey(field.name().stringValue()) ->
                code.loadConstant(FIXED_FIELDS.get(field.name().stringValue()));
            default -> code.with(instruction);
        }
    }

    private void emitCall(CodeBuilder code, InvokeInstruction call) {
        String name = call.name().stringValue();
        if (replacesMonitors
                && (name.equals("notify") || name.equals("notifyAll"))
                && call.type().equalsString("()V")) {
            callHook(code, "notifyWaiters");
            return;
        }
        if (name.equals("park") && className.equals("java/util/concurrent/ConcurrentHashMap$TreeBin")) {
            // The JVM's own threads share maps with the simulation. Neither side can wake the other, so both spin.
            code.pop();
            return;
        }
        String hook = hookOf(call);
        if (hook == null) {
            code.with(call);
        } else {
            callHook(code, hook.equals("start") ? "startsSimulatedThread" : "isSimulated")
                    .ifThenElse(simulated -> callHook(simulated, hook), real -> real.with(call));
        }
    }

    private @Nullable String hookOf(InvokeInstruction call) {
        return switch (call.name().stringValue()) {
            case "wait" -> WAIT_HOOKS.get(call.type().stringValue());
            case "getId", "threadId" ->
                className.equals(VERTX_CLASS) && call.owner().name().equalsString("java/lang/Thread")
                        ? "threadNumber"
                        : null;
            case "onSpinWait" -> replacesMonitors ? "reschedule" : null;
            case String name -> REDIRECTED_CALLS.get(call.owner().asInternalName() + "." + name);
        };
    }

    /** Redirects a method reference such as {@code System::nanoTime}. */
    private static ConstantDesc redirectClockReference(ConstantDesc argument) {
        return argument instanceof DirectMethodHandleDesc method
                        && method.owner().descriptorString().equals("Ljava/lang/System;")
                        && HOOK_TYPES.containsKey(method.methodName())
                ? MethodHandleDesc.ofMethod(method.kind(), HOOKS, method.methodName(), method.invocationType())
                : argument;
    }

    private static CodeBuilder callHook(CodeBuilder code, String name) {
        return code.invokestatic(HOOKS, name, HOOK_TYPES.get(name));
    }
}
