package io.synap.server.lifecycle.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.cli.CliCommandRegistry;
import io.synap.cli.command.CliContext;
import io.synap.client.SynapClient;
import io.synap.server.cli.RootCliCommand;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.RespClient;
import io.synap.testoutput.PublicJavaTypes;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import picocli.CommandLine;

/** The public API surface of this version, one fact a line. Confined to one thread. */
final class PublicApiSurface {
    private static final Set<String> METHODS = Set.of("get", "put", "post", "patch", "delete", "head");

    private static Set<String> compiledFacts = Set.of();

    private final SortedSet<String> facts = new TreeSet<>();

    private PublicApiSurface() {}

    static SortedSet<String> of(int respPort, JsonNode openApi, String metrics) throws Exception {
        PublicApiSurface names = new PublicApiSurface();
        names.addRoutes(openApi);
        metrics.lines()
                .filter(line -> line.startsWith("# TYPE "))
                // These appear only after a garbage collection.
                .filter(line -> !line.matches("# TYPE jvm_gc_(pause|concurrent_phase).*"))
                .forEach(line -> names.facts.add("metric " + line.substring("# TYPE ".length())));
        names.addRedisCommands(respPort);
        names.facts.addAll(compiledFacts());
        return names.facts;
    }

    /** Returns the CLI options and the Java types. They do not depend on a server, so they are collected once. */
    private static synchronized Set<String> compiledFacts() throws IOException, URISyntaxException {
        if (compiledFacts.isEmpty()) {
            PublicApiSurface names = new PublicApiSurface();
            try (CliContext here = CliContext.ofProcess()) {
                CommandLine synap = new CommandLine(new RootCliCommand());
                CliCommandRegistry.addTo(synap, here);
                names.addOptions("synap", synap);
            }
            names.addTypes();
            compiledFacts = names.facts;
        }
        return compiledFacts;
    }

    private void addRoutes(JsonNode openApi) {
        openApi.get("paths")
                .properties()
                .forEach(path -> path.getValue().properties().stream()
                        .filter(method -> METHODS.contains(method.getKey()))
                        .forEach(method -> {
                            String route = "http " + method.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey();
                            facts.add(route);
                            for (JsonNode parameter : method.getValue().path("parameters")) {
                                if (parameter.path("in").asText().equals("query")) {
                                    facts.add(
                                            route + " ?" + parameter.get("name").asText());
                                }
                            }
                            for (JsonNode media :
                                    method.getValue().path("requestBody").path("content")) {
                                media.path("schema")
                                        .path("properties")
                                        .fieldNames()
                                        .forEachRemaining(field -> facts.add(route + " field " + field));
                            }
                        }));
    }

    private void addRedisCommands(int port) throws IOException {
        try (RespClient client = new RespClient(port)) {
            if (client.call("COMMAND") instanceof List<?> commands) {
                for (Object command : commands) {
                    List<?> parts = (List<?>) command;
                    facts.add("resp " + parts.get(0) + " arity " + parts.get(1));
                }
            }
        }
    }

    private void addOptions(String name, CommandLine command) {
        facts.add("cli " + name);
        command.getCommandSpec().optionsMap().keySet().stream()
                .filter(option -> option.startsWith("--"))
                .forEach(option -> facts.add("cli " + name + " " + option));
        command.getSubcommands()
                .forEach((word, below) -> addOptions(name + "_" + word.replaceAll("[^a-zA-Z0-9]", ""), below));
    }

    /** What programs compile against: the client, and a server in their own process. */
    private void addTypes() throws IOException, URISyntaxException {
        Path client = placeOf(SynapClient.class);
        List<String> classes = new ArrayList<>();
        if (Files.isDirectory(client)) {
            classes.addAll(classesIn(client));
        } else {
            try (FileSystem jar = FileSystems.newFileSystem(client)) {
                classes.addAll(classesIn(jar.getPath("/")));
            }
        }
        classes.add(SynapServer.class.getName());
        classes.add(SynapConfig.class.getName());
        String classPath = client + File.pathSeparator + placeOf(SynapServer.class);
        facts.addAll(PublicJavaTypes.of(classPath, classes).stream()
                // Configuration is loaded, never constructed, and gains sections.
                .filter(fact -> !fact.contains("SynapConfig("))
                .toList());
    }

    private static Path placeOf(Class<?> type) throws URISyntaxException {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    }

    /** All but the transport, which programs reach through the client alone. */
    private static List<String> classesIn(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.map(file -> root.relativize(file).toString())
                    .filter(name -> name.endsWith(".class") && !name.contains("/websocket/") && !name.contains("-info"))
                    .map(name ->
                            name.substring(0, name.length() - ".class".length()).replace('/', '.'))
                    .toList();
        }
    }
}
