package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.synap.scripts.CheckoutProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills two of three members, runs the runbook's commands, and restarts a former member. */
@Tag("nightly")
final class LostMajorityIT {
    private static final List<String> NAMES = List.of("n1", "n2", "n3");
    private static final Pattern START = Pattern.compile("\\./synap server --config (n\\d)\\.yml &");

    private final Map<String, Process> members = new HashMap<>();
    private final Map<String, Integer> respPorts = new HashMap<>();
    private ShellTranscriptChecker terminal;
    private BashRunner shell;

    @BeforeEach
    void configure() throws IOException {
        CheckoutProcessRunner.require("curl");
        CheckoutProcessRunner.require("redis-cli");
        Path folder = DocsTestServer.withLauncher(
                Files.createTempDirectory(Files.createDirectories(Path.of("target")), "runbook")
                        .toAbsolutePath());
        int http = DocsTestServer.freePort();
        List<String> nodes = new ArrayList<>();
        for (String name : NAMES) {
            nodes.add("'" + name + "@127.0.0.1:" + DocsTestServer.freePort() + "'");
            respPorts.put(name, DocsTestServer.freePort());
        }
        for (String name : NAMES) {
            Files.writeString(folder.resolve(name + ".yml"), """
                persistence: {dir: %1$s}
                http: {port: %2$d}
                resp: {port: %3$d}
                replication: {port: 0}
                cluster: {enabled: true, node: %1$s, nodes: %4$s}
                """.formatted(
                            name, name.equals("n1") ? http : 0, respPorts.get(name), nodes));
        }
        shell = new BashRunner(folder, Map.of("SYNAP_SERVER", "127.0.0.1:" + http));
        terminal = new ShellTranscriptChecker(
                shell, Map.of(15500, http, 6380, Objects.requireNonNull(respPorts.get("n1"))));
    }

    @AfterEach
    void stop() {
        members.keySet().forEach(this::kill);
    }

    @Test
    void documentedRecoveryFromQuorumLossKeepsTheSurvivorsDataAndLocksOutFormerMembers() throws IOException {
        loseMajority();
        assertThat(shell.run("./synap backup running --config n1.yml || echo failed with $?")
                        .printed())
                .contains("this member has no contact with a leader", "intact; only applied writes", "failed with 1");

        for (MarkdownCodeBlock block :
                MarkdownPage.read("docs/operations/lost-majority.md").blocks()) {
            type(block);
        }

        assertThat(shell.run("./synap cluster recover --data former-n2 --yes").printed())
                .contains("recovered already");
        awaitLog("n2", "this server is a member of the cluster");
        awaitLog("n3", "this server is a member of the cluster");
        kill("n1");
        awaitReply("n2", "GET orders", "100");
        awaitReply("n2", "GET unacknowledged", "1");
        kill("n3");
        String former = "./synap server --config n3.yml --data former-n3";
        assertThat(shell.run(former).printed()).contains("this member is fenced");
        kill("n2");
        assertThat(shell.run(former).printed()).contains("this member is fenced");
    }

    /** The survivor leads, so that it certainly has a write in its Raft log that it has not applied. */
    private void loseMajority() throws IOException {
        for (String name : NAMES) {
            start(name);
        }
        awaitReply("n1", "SET orders 0", "OK");
        await().atMost(BashRunner.TIME_MAX).until(() -> {
            var _ = shell.run("./synap cluster drain n2 --to n1; ./synap cluster drain n3 --to n1");
            return redis("n1", "ROLE").startsWith("master");
        });
        assertThat(redis("n1", "-r 100 INCR orders")).endsWith("100");
        kill("n3");
        var _ = shell.run("kill -STOP " + process("n2").pid());
        assertThat(redis("n1", "SET unacknowledged 1")).isNotEqualTo("OK");
        assertThat(shell.run("./synap cluster recover --data n3 --assume-down n1 --yes")
                        .printed())
                .contains("n2@", "accepts connections but does not answer");
        kill("n2");
        assertThat(shell.run("mv n2 former-n2 && mv n3 former-n3").status()).isZero();
        awaitLog("n1", "after a restart");
        assertThat(shell.run("./synap cluster recover --data former-n2 --yes").printed())
                .contains("the member n1 runs");
    }

    private void type(MarkdownCodeBlock block) throws IOException {
        for (MarkdownCodeBlock.Typed typed : block.typed()) {
            Matcher server = START.matcher(typed.command());
            if (server.matches()) {
                start(server.group(1));
            } else {
                terminal.type(block, typed);
            }
            if (typed.command().endsWith("SHUTDOWN")) {
                await().atMost(BashRunner.TIME_MAX).until(() -> !process("n1").isAlive());
            }
        }
    }

    private void start(String name) throws IOException {
        members.put(
                name,
                shell.start(
                        "./synap server --config " + name + ".yml",
                        shell.folder().resolve(name + ".log")));
    }

    private Process process(String name) {
        return Objects.requireNonNull(members.get(name));
    }

    private void kill(String name) {
        var _ = process(name).destroyForcibly().onExit().join();
    }

    private String redis(String name, String command) {
        return shell.run("redis-cli -p " + respPorts.get(name) + " " + command)
                .printed()
                .strip();
    }

    private void awaitLog(String name, String text) {
        await().atMost(BashRunner.TIME_MAX)
                .until(() ->
                        Files.readString(shell.folder().resolve(name + ".log")).contains(text));
    }

    private void awaitReply(String name, String command, String reply) {
        await().atMost(BashRunner.TIME_MAX)
                .untilAsserted(() -> assertThat(redis(name, command)).isEqualTo(reply));
    }
}
