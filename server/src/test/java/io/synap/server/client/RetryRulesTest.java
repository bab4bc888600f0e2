package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.SynapClient;
import io.synap.client.transport.Command;
import io.synap.protocol.command.RetrySafety;
import io.synap.server.core.command.CommandCatalogue;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The Java client sends a command again only where the catalogue allows it. */
class RetryRulesTest {
    @Test
    void javaClientRetriesOnlyCommandsThatTheServerDeclaresSafeToRetry() throws Exception {
        List<Command> commands = new ArrayList<>();
        URI place = SynapClient.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI();
        if (Files.isDirectory(Path.of(place))) {
            collect(Path.of(place), commands);
        } else {
            try (FileSystem jar = FileSystems.newFileSystem(Path.of(place))) {
                collect(jar.getPath("/"), commands);
            }
        }
        assertThat(commands).hasSizeGreaterThan(80);
        assertThat(commands).allSatisfy(command -> {
            RetrySafety allowed = CommandCatalogue.get(command.name()).retrySafety();
            if (CommandCatalogue.get(command.name()).writes() && !command.isOrdered()) {
                // A membership that is renewed too late expires again.
                assertThat(command.name()).isIn("group.join", "group.heartbeat");
            }
            if (command.retry() == Command.Retry.FREELY) {
                assertThat(command.isFenced())
                        .as(command.name())
                        .isEqualTo(CommandCatalogue.get(command.name()).writes());
            }
            switch (command.retry()) {
                case FREELY -> assertThat(allowed).as(command.name()).isEqualTo(RetrySafety.FREELY);
                case IN_SESSION -> assertThat(allowed).as(command.name()).isEqualTo(RetrySafety.IN_SESSION);
                case NEVER -> assertThat(allowed).as(command.name()).isNotNull();
            }
        });
    }

    /** Collects the command constants of all client classes. The client declares each command once. */
    private static void collect(Path root, List<Command> commands) throws Exception {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".class")).toList()) {
                String name = root.relativize(file).toString().replaceAll("[/\\\\]", ".");
                // Observers and codecs need libraries that programs add themselves, and name no commands.
                if (!name.startsWith("io.synap.client.") || name.matches(".*\\.(tracing|metrics|codec)\\..*")) {
                    continue;
                }
                Class<?> type = Class.forName(name.substring(0, name.length() - ".class".length()));
                for (Field field : type.getDeclaredFields()) {
                    if (Modifier.isStatic(field.getModifiers())
                            && field.getType().equals(Command.class)) {
                        field.setAccessible(true);
                        commands.add((Command) field.get(null));
                    }
                }
            }
        }
    }
}
