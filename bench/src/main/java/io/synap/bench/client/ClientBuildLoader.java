package io.synap.bench.client;

import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ServerCpuClock;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Loads the Java client of a build with its own copy of this package, so that the JIT compiles them apart. Thread-safe. */
public final class ClientBuildLoader extends URLClassLoader {
    /** The loads of this package. All loaders share this interface. */
    public interface Loads {
        OperationCost calls(int httpPort, boolean writes, long calls, ServerCpuClock cpu)
                throws IOException, InterruptedException;

        OperationCost drain(int httpPort, String queue, int messages, ServerCpuClock cpu)
                throws IOException, InterruptedException;
    }

    /** Each loader defines this class again. */
    public static final class IsolatedLoads implements Loads {
        private static final int KEYS = 100_000;
        private static final int WINDOW = 1_000;
        private static final int CONCURRENCY = 4;
        private static final int PREFETCH = 2_000;
        private static final int BATCH = 100;

        @Override
        public OperationCost calls(int httpPort, boolean writes, long calls, ServerCpuClock cpu)
                throws IOException, InterruptedException {
            try (ClientBenchDriver driver = new SynapBenchDriver(httpPort)) {
                return new PipelinedCallLoad(new PipelinedCallLoad.Plan(writes, KEYS, WINDOW), driver).run(calls, cpu);
            }
        }

        @Override
        public OperationCost drain(int httpPort, String queue, int messages, ServerCpuClock cpu)
                throws IOException, InterruptedException {
            return new QueueDrainLoad(new QueueDrainLoad.Plan(httpPort, queue, CONCURRENCY, PREFETCH, BATCH), messages)
                    .run(cpu);
        }
    }

    /** @param home the folder of the launcher, in a checkout or an unpacked package */
    public ClientBuildLoader(Path home) throws IOException {
        super(new URL[0], Loads.class.getClassLoader());
        Path libraries = home.endsWith("bin") ? home.resolveSibling("lib") : home.resolve("server/target/lib");
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(libraries, "synap-{client,protocol}-*.jar")) {
            for (Path jar : jars) {
                addURL(jar.toUri().toURL());
            }
        }
        if (getURLs().length != 2) {
            throw new MeasurementException(libraries + " must have one jar each of synap-client and synap-protocol");
        }
        // It comes last, because its manifest names the benchmark's own client.
        addURL(Loads.class.getProtectionDomain().getCodeSource().getLocation());
    }

    public Loads loads() {
        try {
            return loadClass(IsolatedLoads.class.getName())
                    .asSubclass(Loads.class)
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot load the client", e);
        }
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (name.equals(Loads.class.getName()) || !name.matches("io[.]synap[.](client|protocol|bench[.]client)[.].*")) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded != null ? loaded : findClass(name);
    }
}
