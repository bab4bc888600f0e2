package io.synap.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/**
 * The clusters that the folder {@code docker} describes, with a process instead of each container. They have the same commands,
 * environment and probes; only addresses and folders differ.
 */
@Tag("nightly")
@Timeout(180)
class DeployedClusterTest {
    private static final Path DOCKER = Path.of("..", "docker");
    private static final String KEY = "0123456789abcdef";
    private static final int COUNT = 3;
    private static final Pattern REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");

    private final HttpClient client = HttpClient.newHttpClient();
    private final List<Process> members = new ArrayList<>();

    @TempDir
    Path folder;

    private Path synap;

    @BeforeEach
    void install() throws Exception {
        synap = LauncherInstallation.packaged(folder.resolve("synap")).resolve("bin/synap");
        // Each member is at another step of a renewal that begins with a self-signed certificate.
        String renewal = """
            mkdir tls
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=synap \
            -addext subjectAltName=IP:$1 -keyout tls/tls.key -out tls/tls.crt
            printf %s "$(cat tls/tls.crt)" >tls/ca.crt # without the last newline
            for member in 0 1 2; do "$0" tls "$@"; cp -r tls tls$member; done
            """;
        String script = DOCKER.resolve("certificate").toAbsolutePath().toString();
        Process process = new ProcessBuilder("bash", "-ec", renewal, script, address(0), address(1), address(2))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    @AfterEach
    void stop() {
        members.forEach(Process::destroyForcibly);
        members.forEach(each -> each.onExit().join());
    }

    /** An address of this machine, so that all members can have the ports of their containers. */
    private static String address(int member) {
        long process = ProcessHandle.current().pid();
        return "127.%d.%d.%d".formatted(1 + process / 250 % 250, process % 250, member + 1);
    }

    @Test
    void podsFormACluster() throws Exception {
        Map<?, ?> set = manifest("StatefulSet");
        Map<?, ?> container =
                map(list(at(set, "spec", "template", "spec", "containers")).getFirst());
        assertThat(at(set, "spec", "replicas")).isEqualTo(COUNT);
        List<String> pods = Stream.of(0, 1, 2)
                .map(each -> at(set, "metadata", "name") + "-" + each)
                .toList();
        List<String> hosts = pods.stream()
                .map(each -> each + "." + at(set, "spec", "serviceName"))
                .toList();
        for (int i = 0; i < COUNT; i++) {
            int member = i;
            start(i, hosts, list(at(container, "args")), environment(container, pods.get(i)));
            Eventually.until(() -> probe(container, "startupProbe", member) == 200);
            if (i == 0) {
                assertThat(probe(container, "readinessProbe", i)).isEqualTo(503);
            }
        }
        for (int i = 0; i < COUNT; i++) {
            int member = i;
            Eventually.until(() -> probe(container, "readinessProbe", member) == 200);
            assertThat(probe(container, "livenessProbe", i)).isEqualTo(200);
        }
        assertThatItKeepsWrites();
        for (String service : List.of("synap", "synap-members", "synap-0.synap-members")) {
            for (String domain : List.of("", ".default", ".default.svc", ".default.svc.cluster.local")) {
                assertThat(answerForHost(service + domain)).as(service + domain).startsWith("HTTP/1.0 200");
            }
        }
        assertThat(answerForHost("synap.example")).startsWith("HTTP/1.0 403");
    }

    private static String answerForHost(String host) throws IOException {
        try (Socket socket = new Socket(address(0), 15_500)) {
            String request =
                    "GET /info HTTP/1.0\r\nHost: %s:15500\r\nAuthorization: Bearer %s\r\n\r\n".formatted(host, KEY);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static Map<String, String> environment(Map<?, ?> container, String pod) throws IOException {
        Map<String, String> environment = new HashMap<>();
        Map<String, String> fields = Map.of("metadata.name", pod, "metadata.namespace", "default");
        for (Object each : list(at(container, "env"))) {
            Map<?, ?> variable = map(each);
            environment.put(
                    (String) variable.get("name"),
                    variable.get("value") instanceof String value
                            ? REFERENCE.matcher(value).replaceAll(name -> environment.get(name.group(1)))
                            : fields.get((String) at(variable, "valueFrom", "fieldRef", "fieldPath")));
        }
        // The variables of the secret are those of this file.
        for (String each : Files.readAllLines(DOCKER.resolve("kubernetes/.env.example"))) {
            if (each.endsWith("=")) {
                environment.put(each.substring(0, each.length() - 1), KEY);
            }
        }
        return environment;
    }

    @Test
    void containersFormACluster() throws Exception {
        Map<?, ?> services = map(at(yaml().load(Files.readString(DOCKER.resolve("compose.cluster.yaml"))), "services"));
        List<String> hosts = List.of("synap1", "synap2", "synap3");
        for (int i = 0; i < COUNT; i++) {
            Map<String, String> environment = new HashMap<>();
            map(at(services, hosts.get(i), "environment"))
                    .forEach((variable, value) ->
                            environment.put((String) variable, ((String) value).replaceAll("\\$\\{.*}", KEY)));
            start(i, hosts, List.of("server"), environment);
        }
        for (int i = 0; i < COUNT; i++) {
            int member = i;
            Eventually.until(() -> status(member, 15_500, "/health/live") == 200);
        }
        assertThatItKeepsWrites();
    }

    private void assertThatItKeepsWrites() {
        Eventually.until(() -> Stream.of(0, 1, 2).anyMatch(each -> put(each) == 201));
        for (int i = 0; i < COUNT; i++) {
            int member = i;
            Eventually.until(() -> answer(member, HttpRequest.newBuilder()) == 200);
        }
    }

    private int put(int member) {
        return answer(member, HttpRequest.newBuilder().PUT(BodyPublishers.ofString("written")));
    }

    private int answer(int member, HttpRequest.Builder request) {
        return send(request.uri(URI.create("http://" + address(member) + ":15500/api/v1/kv/greeting"))
                .header("Authorization", "Bearer " + KEY));
    }

    private int probe(Map<?, ?> container, String name, int member) {
        Object port = at(container, name, "httpGet", "port");
        Object number = list(at(container, "ports")).stream()
                .map(DeployedClusterTest::map)
                .filter(each -> port.equals(each.get("name")))
                .map(each -> each.get("containerPort"))
                .findFirst()
                .orElseThrow();
        return status(member, number, at(container, name, "httpGet", "path"));
    }

    private int status(int member, Object port, Object path) {
        return send(HttpRequest.newBuilder(URI.create("http://" + address(member) + ":" + port + path)));
    }

    /** The status of the answer; 0 if there is none. */
    private int send(HttpRequest.Builder request) {
        try {
            return client.send(request.build(), BodyHandlers.discarding()).statusCode();
        } catch (IOException away) {
            return 0;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(interrupted);
        }
    }

    private void start(int member, List<String> hosts, List<?> arguments, Map<String, String> own) throws IOException {
        List<String> command = new ArrayList<>(List.of("bash", synap.toString()));
        arguments.forEach(each -> command.add((String) each));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve(member + ".log").toFile());
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("SYNAP_"));
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put("SYNAP_JAVA_OPTS", "-Xmx128m -XX:TieredStopAtLevel=1");
        environment.putAll(imageEnvironment());
        environment.putAll(own);
        environment.replaceAll((name, value) -> name.startsWith("SYNAP_") ? here(value, member, hosts) : value);
        members.add(builder.start());
    }

    private String here(String value, int member, List<String> hosts) {
        String result = value.replace("0.0.0.0", address(member))
                .replace("/var/lib/synap", folder.resolve("data" + member).toString())
                .replace("/etc/synap/tls", folder.resolve("tls" + member).toString());
        for (int i = 0; i < COUNT; i++) {
            result = result.replace("@" + hosts.get(i) + ":", "@" + address(i) + ":");
        }
        return result;
    }

    private static Map<String, String> imageEnvironment() throws IOException {
        Map<String, String> environment = new HashMap<>();
        Matcher variable = Pattern.compile("(SYNAP_\\w+)=(\\S+)")
                .matcher(Files.readAllLines(DOCKER.resolve("Dockerfile")).stream()
                        .filter(each -> each.startsWith("ENV "))
                        .findFirst()
                        .orElseThrow());
        while (variable.find()) {
            environment.put(variable.group(1), variable.group(2));
        }
        return environment;
    }

    private static Map<?, ?> manifest(String kind) throws IOException {
        String all = Files.readString(DOCKER.resolve("kubernetes/synap.yaml"));
        return StreamSupport.stream(yaml().loadAll(all).spliterator(), false)
                .map(DeployedClusterTest::map)
                .filter(each -> kind.equals(each.get("kind")))
                .findFirst()
                .orElseThrow();
    }

    private static Yaml yaml() {
        return new Yaml(new SafeConstructor(new LoaderOptions()));
    }

    private static Object at(Map<?, ?> from, String... path) {
        Object found = from;
        for (String each : path) {
            found = Objects.requireNonNull(map(found).get(each), each);
        }
        return found;
    }

    private static Map<?, ?> map(Object value) {
        return (Map<?, ?>) value;
    }

    private static List<?> list(Object value) {
        return (List<?>) value;
    }
}
