package io.synap.server.process.linearizability;

import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.process.JavaAgents;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.ProtectionDomain;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import org.jspecify.annotations.Nullable;

/**
 * The wall clock of a server in a process of its own, which a test can set. Thread-safe.
 *
 * <p>Its difference to the clock of the machine is in a file that both processes map. An agent gives this clock to the server.
 */
public final class AdjustableWallClock {
    private static final String PLATFORM = "io/synap/server/lifecycle/ServerPlatform";

    /** In the process of the server, its clock. */
    private static volatile Clock target = Clock.systemUTC();

    private final Path data;
    private final MemorySegment aheadMillis;

    private AdjustableWallClock(Path data) throws IOException {
        this.data = data;
        try (FileChannel file = FileChannel.open(
                beside(data, ".clock"), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            aheadMillis = file.map(FileChannel.MapMode.READ_WRITE, 0, Long.BYTES, Arena.ofAuto());
        }
    }

    /** The clock of all servers that start with a data folder from here on. */
    static AdjustableWallClock of(Path data) throws IOException {
        JavaAgents.add(AdjustableWallClock.class, data);
        return new AdjustableWallClock(data);
    }

    private static Path beside(Path data, String ending) {
        return data.resolveSibling(data.getFileName() + ending);
    }

    /** Sets the clock forward, or back by a negative step. */
    void step(Duration step) {
        var _ = (long) ValueLayout.JAVA_LONG.varHandle().getAndAdd(aheadMillis, 0L, step.toMillis());
    }

    /** The server does not run. At its next start it finds that its machine was restarted, and has only this clock. */
    void reboot() throws IOException {
        PersistedClock kept = PersistedClock.read(new DiskFileStore(), data);
        new PersistedClock("earlier", kept.bootedMillis(), kept.wallAheadMillis(), kept.shownAheadMillis())
                .write(new DiskFileStore(), data);
    }

    private Instant now() {
        return Instant.now().plusMillis((long) ValueLayout.JAVA_LONG.varHandle().getVolatile(aheadMillis, 0L));
    }

    /** The server calls this instead of {@link Clock#systemUTC}. */
    public static Clock systemUTC() {
        return target;
    }

    /** Runs in the process of the server, before it starts. */
    public static void premain(String data, Instrumentation classes) throws IOException {
        InstantSource source = new AdjustableWallClock(Path.of(data))::now;
        target = source.withZone(ZoneOffset.UTC);
        classes.addTransformer(new ClassFileTransformer() {
            @Override
            public byte @Nullable [] transform(
                    ClassLoader loader, String name, Class<?> before, ProtectionDomain domain, byte[] code) {
                return PLATFORM.equals(name) ? withThisClock(code) : null;
            }
        });
    }

    private static byte[] withThisClock(byte[] platform) {
        ClassFile format = ClassFile.of();
        return format.transformClass(format.parse(platform), ClassTransform.transformingMethodBodies((code, each) -> {
            if (each instanceof InvokeInstruction call && call.name().equalsString("systemUTC")) {
                code.invokestatic(ClassDesc.of(AdjustableWallClock.class.getName()), "systemUTC", call.typeSymbol());
            } else {
                code.with(each);
            }
        }));
    }
}
