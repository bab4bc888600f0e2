package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.cli.CliCommandRegistry;
import io.synap.cli.command.CliClientCache;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.TerminalInfo;
import io.synap.server.Eventually;
import io.synap.server.cli.RootCliCommand;
import io.synap.server.process.ClusterProcesses;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;

/** Tests cluster administration: status, leadership transfer and membership changes. */
@Tag("nightly")
@Timeout(value = 300, unit = TimeUnit.SECONDS)
class ClusterMembersTest {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterMembersTest.class);
    private static final int CONFIRMED = 100;

    @TempDir
    Path folder;

    private ClusterProcesses members;

    @BeforeEach
    void start() throws IOException {
        members = new ClusterProcesses(folder);
    }

    @AfterEach
    void stop() {
        members.close();
    }

    private static String state(int member, String role, boolean answers) {
        return "\"name\":\"n" + member + "\"[^}]*\"role\":\"" + role + "\",\"answers\":" + answers;
    }

    private boolean isShown(int byMember, String pattern) {
        return Pattern.compile(pattern).matcher(members.status(byMember)).find();
    }

    @Test
    void statusOnEveryMemberShowsLeaderAndUnreachableMembers() {
        int leader = members.write("a", "1");
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            int asked = i;
            Eventually.until(() -> members.status(asked).contains("\"leader\":\"n" + leader + "\""));
            assertThat(members.status(i)).containsPattern(state(leader, "leader", true));
        }
        int away = (leader + 1) % ClusterProcesses.COUNT;
        members.get(away).kill();
        int other = (leader + 2) % ClusterProcesses.COUNT;
        Eventually.until(() -> isShown(other, state(away, "voter", false)));
        members.get(leader).kill();
        Eventually.until(() -> members.status(other).contains("\"leader\":\"\""));
        assertThat(members.status(other))
                .containsPattern(state(other, "voter", true))
                .containsPattern(state(leader, "voter", false));
        assertThat(printedStatus(other)).contains("the cluster has no leader").containsPattern("n" + leader + ".* no ");
    }

    /** Returns the output of {@code synap cluster status}. */
    private String printedStatus(int member) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        CommandLine line = new CommandLine(new RootCliCommand());
        CliCommandRegistry.addTo(
                line,
                new CliContext(
                        InputStream.nullInputStream(),
                        printed,
                        printed,
                        TerminalInfo.NONE,
                        Map.of(),
                        new CliClientCache()));
        String server = members.address(member) + ":" + members.get(member).httpPort();
        line.execute("cluster", "status", "--server", server);
        return printed.toString(StandardCharsets.UTF_8);
    }

    private int leader(int askedMember) {
        Matcher name = Pattern.compile("\"leader\":\"n(\\d)\"").matcher(members.status(askedMember));
        return name.find() ? Integer.parseInt(name.group(1)) : -1;
    }

    private String drain(int askedMember, int member) {
        return members.http(askedMember, "POST", "/cluster/drain", "{\"node\":\"n" + member + "\"}");
    }

    private String remove(int askedMember, int member) {
        return members.http(askedMember, "POST", "/cluster/remove", "{\"node\":\"n" + member + "\"}");
    }

    @Test
    void noMemberReloadsItsDataFromDiskDuringALeadershipTransfer() {
        int first = members.write("a", "1");
        try (LeaderWriter writer = new LeaderWriter(members, "number")) {
            writer.settle(CONFIRMED);
            int other = (first + 1) % ClusterProcesses.COUNT;
            assertThat(drain(other, first)).isEqualTo("200 {\"changed\":true}");
            writer.awaitMore(CONFIRMED);
            LOG.info("the longest pause while another member took over: {} ms", writer.longestMillis());
            int second = leader(first);
            assertThat(second).isNotNegative().isNotEqualTo(first);

            // The leader itself answers as well.
            writer.settle(CONFIRMED);
            assertThat(drain(second, second)).isEqualTo("200 {\"changed\":true}");
            assertThat(drain(second, second)).isEqualTo("200 {\"changed\":false}");
            writer.awaitMore(CONFIRMED);
            LOG.info("the longest pause when the leader was asked itself: {} ms", writer.longestMillis());

            int third = leader(second);
            writer.settle(CONFIRMED);
            assertThat(members.get(third).stop()).isZero();
            writer.awaitMore(CONFIRMED);
            LOG.info("the longest pause when the leader was stopped: {} ms", writer.longestMillis());
            assertThat(members.get(third).log()).contains("has given up the leadership");
            members.start(third);
        }
        members.write("b", "2");
        members.awaitOnAll("b", "2");
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            assertThat(members.get(i).log()).doesNotContain("loads its data again");
        }
    }

    @Test
    void writesContinueWhileAMemberIsAddedAndTheLeaderIsRemoved() throws Exception {
        int leader = members.write("a", "1");
        int further = ClusterProcesses.COUNT;
        try (LeaderWriter writer = new LeaderWriter(members, "number")) {
            writer.awaitMore(CONFIRMED);
            members.start(further);
            Eventually.until(() -> isShown(leader, state(further, "voter", true)));
            assertThat(members.call(further, "GET", "a")).isEqualTo("1");

            int other = (leader + 1) % ClusterProcesses.COUNT;
            assertThat(remove(other, leader)).isEqualTo("200 {\"changed\":true}");
            writer.awaitMore(CONFIRMED);
            assertThat(members.status(other)).doesNotContain("\"n" + leader + "\"");
            assertStops(leader);
            // Its own configuration and folder still say that it is a member.
            members.start(leader);
            assertStops(leader);

            // Without another one, the last that runs would be no majority of two.
            int third = (leader + 2) % ClusterProcesses.COUNT;
            members.get(third).kill();
            Eventually.until(() -> isShown(other, state(third, "voter", false)));
            assertThat(remove(other, further)).startsWith("409 ").contains("no majority");
            assertThat(remove(other, leader)).startsWith("400 ");
            writer.awaitMore(CONFIRMED);
        }
    }

    private void assertStops(int removed) throws InterruptedException {
        assertThat(members.get(removed).process().waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(members.get(removed).log()).contains("this server was removed from the cluster");
    }
}
