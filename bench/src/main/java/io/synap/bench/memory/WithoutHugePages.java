package io.synap.bench.memory;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Runs a row with transparent huge pages disabled for the servers that it starts. It sets {@code PR_SET_THP_DISABLE}
 * for this process, whose children inherit it, so the machine's setting is unchanged. Confined to the measuring thread.
 */
public record WithoutHugePages(BenchmarkScenario row) implements BenchmarkScenario {
    private static final int PR_SET_THP_DISABLE = 41;
    private static final Path KERNEL_MODE = Path.of("/sys/kernel/mm/transparent_hugepage/enabled");

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assume(Files.exists(KERNEL_MODE), "the kernel has no transparent huge pages");
        setDisabled(true);
        try {
            row.measure(env);
        } finally {
            setDisabled(false);
        }
    }

    /** Notes whether the kernel offers transparent huge pages to a server. */
    static void noteMode(BenchmarkEnvironment env, long pid) throws IOException {
        boolean isEnabled = Files.exists(KERNEL_MODE)
                && Files.readAllLines(Path.of("/proc", Long.toString(pid), "status"))
                        .contains("THP_enabled:\t1");
        env.note(
                "transparent huge pages: %s",
                isEnabled ? Files.readString(KERNEL_MODE).replaceAll("(?s).*\\[(.*)].*", "$1") : "disabled");
    }

    private static void setDisabled(boolean isDisabled) {
        Linker linker = Linker.nativeLinker();
        ValueLayout word = ValueLayout.JAVA_LONG;
        MethodHandle prctl = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("prctl"),
                FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, word, word, word, word),
                Linker.Option.firstVariadicArg(1));
        int result;
        try {
            result = (int) prctl.invokeExact(PR_SET_THP_DISABLE, isDisabled ? 1L : 0L, 0L, 0L, 0L);
        } catch (Throwable e) {
            throw new AssertionError("prctl cannot be called", e);
        }
        if (result != 0) {
            throw new MeasurementException("the kernel has refused PR_SET_THP_DISABLE");
        }
    }
}
