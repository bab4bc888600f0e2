package io.synap.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.Ports;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.ComposeContainer;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

/** The cluster of {@code docker/compose.cluster.yaml}, in containers of the image that {@code docker/Dockerfile} builds. */
@Testcontainers
@Timeout(600)
@Tag("nightly")
class ComposeClusterTest {
    private static final String KEY = "key-of-the-administrator";
    private static final Duration WAIT = Duration.ofMinutes(2);
    private static final ExposedPort HTTP = ExposedPort.tcp(15_500);
    private static final Pattern LEADER = Pattern.compile("\"leader\":\"n(\\d)\"");

    private final HttpClient client = HttpClient.newHttpClient();
    private final DockerClient engine = DockerClientFactory.lazyClient();

    @Container
    private final ComposeContainer cluster = new ComposeContainer(
                    Path.of("../../docker/compose.cluster.yaml").toFile(),
                    Path.of("src/test/resources/compose.yaml").toFile())
            .withServices("synap1", "synap2", "synap3", "synap4")
            .withPull(false)
            .withBuild(true)
            .withEnv("SYNAP_IMAGE", "synap-test")
            .withEnv("COMPOSE_PROFILES", "spare")
            .withEnv("SYNAP_AUTH_ADMIN_KEY", KEY)
            .withEnv("SYNAP_REPLICATION_SECRET", "secret-of-the-members")
            .withEnv("SYNAP_TEST_TLS", certificate().toString());

    /** Writes a certificate for all members, which is its own authority. Returns its folder. */
    private static Path certificate() {
        try {
            X509Bundle issued = new CertificateBuilder()
                    .ecp256()
                    .subject("CN=synap")
                    .setIsCertificateAuthority(true)
                    .addSanDnsName("synap1")
                    .addSanDnsName("synap2")
                    .addSanDnsName("synap3")
                    .addSanDnsName("synap4")
                    .buildSelfSigned();
            Path folder = Files.createDirectories(Path.of("target/tls").toAbsolutePath());
            Files.writeString(folder.resolve("tls.key"), issued.getPrivateKeyPEM());
            Files.writeString(folder.resolve("tls.crt"), issued.getCertificatePEM());
            Files.writeString(folder.resolve("ca.crt"), issued.getCertificatePEM());
            return folder;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void acknowledgedWritesSurviveKillOfLeaderContainer() {
        IntStream.range(0, 60).forEach(each -> write(1 + each % 3, each));
        int leader = leader(1);
        List<Integer> others = IntStream.rangeClosed(1, 3)
                .filter(each -> each != leader)
                .boxed()
                .toList();

        engine.killContainerCmd(container(leader)).exec();
        IntStream.range(60, 100).forEach(each -> write(others.get(each % 2), each));
        others.forEach(member -> assertThatItHasAll(member, ""));
        assertThat(others).contains(leader(others.getFirst()));

        engine.startContainerCmd(container(leader)).exec();
        await().atMost(WAIT).until(() -> read(leader, 99, "?stale=true").isPresent());
        assertThatItHasAll(leader, "?stale=true");
    }

    @Test
    void nodeWithoutAConfiguredMemberListDiscoversTheClusterAndReplicatesItsData() {
        IntStream.range(0, 100).forEach(each -> write(1, each));

        await().atMost(WAIT)
                .until(() -> answer(1, "cluster", HttpRequest.newBuilder())
                        .filter(status -> status.contains("synap4:15700"))
                        .isPresent());
        await().atMost(WAIT).until(() -> read(4, 99, "?stale=true").isPresent());
        assertThatItHasAll(4, "?stale=true");
        write(4, 100);
        assertThat(read(1, 100, "")).isPresent();
    }

    /** Repeats a write until a member confirms it. */
    private void write(int member, int number) {
        HttpRequest.Builder request = HttpRequest.newBuilder().PUT(BodyPublishers.ofString("value " + number));
        await().atMost(WAIT).until(() -> answer(member, "kv/" + number, request).isPresent());
    }

    private void assertThatItHasAll(int member, String options) {
        assertThat(IntStream.range(0, 100))
                .allSatisfy(each -> assertThat(read(member, each, options))
                        .hasValueSatisfying(answer -> assertThat(answer).contains("\"value " + each + "\"")));
    }

    private Optional<String> read(int member, int number, String options) {
        return answer(member, "kv/" + number + options, HttpRequest.newBuilder());
    }

    private int leader(int asked) {
        Matcher leader = LEADER.matcher(
                answer(asked, "cluster", HttpRequest.newBuilder()).orElseThrow());
        assertThat(leader.find()).isTrue();
        return Integer.parseInt(leader.group(1));
    }

    /** The body of the answer; empty if the request failed. */
    private Optional<String> answer(int member, String path, HttpRequest.Builder request) {
        URI address = URI.create("http://localhost:%s/api/v1/%s".formatted(port(member), path));
        request.uri(address).timeout(WAIT).setHeader("Authorization", "Bearer " + KEY);
        try {
            HttpResponse<String> response = client.send(request.build(), BodyHandlers.ofString());
            return response.statusCode() / 100 == 2 ? Optional.of(response.body()) : Optional.empty();
        } catch (IOException away) {
            return Optional.empty();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(interrupted);
        }
    }

    /** Returns the host port that is mapped to a member. It changes when the container restarts. */
    private String port(int member) {
        InspectContainerResponse container =
                engine.inspectContainerCmd(container(member)).exec();
        Ports.Binding[] published =
                container.getNetworkSettings().getPorts().getBindings().get(HTTP);
        return Objects.requireNonNull(published, "synap" + member + " does not run")[0].getHostPortSpec();
    }

    private String container(int member) {
        return cluster.getContainerByServiceName("synap" + member).orElseThrow().getContainerId();
    }
}
