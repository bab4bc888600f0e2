package io.synap.scripts;

import static io.synap.scripts.CheckoutProcessRunner.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code packaging/complete-sbom.py} on an archive of the built server's jars. */
@Tag("ci")
final class SbomIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Path PROGRAM = CHECKOUT.resolve("server/target");
    private static final String SERVER_JAR = "synap-server.jar";
    private static final String RATIS = "ratis-thirdparty-misc";

    private static JsonNode sbom = JSON.missingNode();

    @BeforeAll
    static void completeSbom(@TempDir Path folder) throws Exception {
        CheckoutProcessRunner.require("python3");
        Path tree = folder.resolve("synap");
        Files.createDirectories(tree.resolve("lib"));
        Files.createDirectory(tree.resolve("runtime"));
        Files.copy(Path.of(System.getProperty("java.home"), "release"), tree.resolve("runtime/release"));
        Files.copy(PROGRAM.resolve(SERVER_JAR), tree.resolve(SERVER_JAR));
        List<String> libraries = classPath();
        for (String library : libraries) {
            Files.copy(PROGRAM.resolve(library), tree.resolve(library));
        }
        JSON.writeValue(folder.resolve("bom.json").toFile(), mavenDocument(libraries));

        CheckoutProcessRunner runner = new CheckoutProcessRunner(folder);
        runner.run("tar", "-cf", "synap.tar", "synap");
        sbom = JSON.readTree(runner.run("python3", CHECKOUT + "/packaging/complete-sbom.py", "bom.json", "synap.tar"));
    }

    @Test
    void listsLibrariesWhosePomIsInAnotherJar() {
        assertThat(versionIn(RATIS, "io.netty/netty-handler")).matches("4\\.\\d+\\.\\d+\\.Final");
        assertThat(versionIn("hazelcast", "com.fasterxml.jackson.core/jackson-core"))
                .matches("2\\.\\d+\\.\\d+");
    }

    @Test
    void listsShadedLibrariesWithoutPom() {
        assertThat(versionIn(RATIS, "io.grpc/grpc-netty")).matches("1\\.\\d+\\.\\d+");
        assertThat(versionIn(RATIS, "com.google.protobuf/protobuf-java")).matches("\\d+\\.\\d+\\.\\d+");
        assertThat(versionIn("hazelcast", "org.objenesis/objenesis")).matches("\\d+\\.\\d+");
        assertThat(contentOf("opentelemetry-sdk-trace")).contains("pkg:maven/org.jctools/jctools-core?type=jar");
        assertThat(contentOf("server")).anyMatch(purl -> purl.matches("pkg:npm/swagger-ui-dist@[\\d.]+"));
    }

    @Test
    void omitsDependenciesThatAreNotShaded() {
        assertThat(contentOf(RATIS)).noneMatch(purl -> purl.contains("/netty-codec-socks@"));
        assertThat(contentOf("ratis-server")).isEmpty();
    }

    @Test
    void everyDependencyIsOneTopLevelComponent() {
        List<String> references = sbom.path("components").findValuesAsText("bom-ref");
        assertThat(references).doesNotHaveDuplicates();
        assertThat(sbom.findValues("dependsOn").stream().flatMap(JsonNode::valueStream))
                .extracting(JsonNode::asText)
                .isSubsetOf(references);
    }

    @Test
    void securityPolicyAssessesTheShadedVersions() throws IOException {
        assertThat(Files.readString(CHECKOUT.resolve("SECURITY.md")))
                .as("review the advisories of these versions in SECURITY.md")
                .contains("Netty " + versionIn(RATIS, "io.netty/netty-handler").replace(".Final", ""))
                .contains("Jackson " + versionIn("hazelcast", "com.fasterxml.jackson.core/jackson-core"));
    }

    private static String versionIn(String library, String artifact) {
        String prefix = "pkg:maven/" + artifact + "@";
        List<String> purls = contentOf(library).stream()
                .filter(purl -> purl.startsWith(prefix))
                .toList();
        assertThat(purls).as("%s in %s", artifact, library).hasSize(1);
        return purls.getFirst().substring(prefix.length()).replace("?type=jar", "");
    }

    private static List<String> contentOf(String library) {
        JsonNode entry = sbom.path("dependencies")
                .valueStream()
                .filter(each -> each.path("ref").asText().startsWith(library + "@"))
                .findFirst()
                .orElseThrow();
        return entry.path("dependsOn").valueStream().map(JsonNode::asText).toList();
    }

    private static List<String> classPath() throws IOException {
        try (JarFile server = new JarFile(PROGRAM.resolve(SERVER_JAR).toFile())) {
            return List.of(server.getManifest()
                    .getMainAttributes()
                    .getValue("Class-Path")
                    .split(" ", -1));
        }
    }

    /** The fields of the CycloneDX plugin's document that the script reads. Only a release downloads that plugin. */
    private static ObjectNode mavenDocument(List<String> libraries) {
        ObjectNode document = JSON.createObjectNode();
        document.putObject("metadata").putObject("component").put("bom-ref", "server@1");
        ArrayNode components = document.putArray("components");
        ArrayNode dependencies = document.putArray("dependencies");
        dependencies.addObject().put("ref", "server@1");
        for (String library : libraries) {
            String[] nameAndVersion = library.replaceAll("^lib/|\\.jar$", "").split("-(?=\\d)", 2);
            String reference = String.join("@", nameAndVersion);
            components
                    .addObject()
                    .put("name", nameAndVersion[0])
                    .put("version", nameAndVersion[1])
                    .put("bom-ref", reference)
                    .put("purl", reference);
            dependencies.addObject().put("ref", reference);
        }
        return document;
    }
}
