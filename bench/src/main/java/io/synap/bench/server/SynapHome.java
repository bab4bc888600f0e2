package io.synap.bench.server;

import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The folder of the {@code synap} launcher: {@code SYNAP_HOME} as a system property or environment variable, or else
 * the nearest folder above this program that contains it. Thread-safe, no state.
 */
public final class SynapHome {
    private static final String NAME = "SYNAP_HOME";

    private SynapHome() {}

    public static Optional<Path> find() {
        Optional<String> configured = Optional.ofNullable(System.getProperty(NAME))
                .or(() -> Optional.ofNullable(System.getenv(NAME)))
                .filter(folder -> !folder.isEmpty());
        return configured.isPresent()
                ? configured.map(Path::of).filter(SynapHome::hasLauncher)
                : ancestors(codeLocation()).filter(SynapHome::hasLauncher).findFirst();
    }

    /** The folder of the launcher in a checkout or in an unpacked package. */
    public static Optional<Path> findIn(Path build) {
        Path folder = build.toAbsolutePath().normalize();
        return Stream.of(folder, folder.resolve("bin"))
                .filter(SynapHome::hasLauncher)
                .findFirst();
    }

    private static Path codeLocation() {
        try {
            return Path.of(SynapHome.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException("the location of this program is not a path", e);
        }
    }

    static Stream<Path> ancestors(Path path) {
        return Stream.iterate(Optional.ofNullable(path.getParent()), Optional::isPresent, at -> at.map(Path::getParent))
                .flatMap(Optional::stream);
    }

    private static boolean hasLauncher(Path folder) {
        Path launcher = folder.resolve("synap");
        return Files.isRegularFile(launcher) && Files.isExecutable(launcher);
    }
}
