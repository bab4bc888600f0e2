package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.tls.TlsFiles;
import io.synap.server.Eventually;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Connections of the Redis protocol on the members that survive their leader, with TLS and accounts. */
@Tag("nightly")
@Timeout(300)
class ClusterRespFailoverTest {
    private final List<RespClient> clients = new ArrayList<>();

    @TempDir
    Path folder;

    private SSLContext trusting;
    private ClusterProcesses members;

    @BeforeEach
    void start() throws Exception {
        TestCertificateAuthority authority = new TestCertificateAuthority(folder);
        authority.issue("server", Duration.ofDays(1), "127.0.0.1");
        trusting = new TlsFiles(Optional.of(authority.authority()), Optional.empty()).context();
        members = new ClusterProcesses(
                folder,
                "tls.resp=true",
                "tls.http=true",
                "tls.replication=true",
                "replication.secret_file=" + Files.writeString(folder.resolve("secret"), "known to the members only"),
                "tls.certificate=" + authority.file("server.crt"),
                "tls.key=" + authority.file("server.key"),
                "tls.primary_ca=" + authority.authority());
    }

    @AfterEach
    void stop() throws IOException {
        members.close();
        for (RespClient each : clients) {
            each.close();
        }
    }

    private RespClient connect(int member, String... commands) throws IOException {
        RespClient client = new RespClient(
                trusting.getSocketFactory()
                        .createSocket("127.0.0.1", members.get(member).respPort()),
                60_000);
        clients.add(client);
        for (String each : commands) {
            assertThat(String.valueOf(client.call(each.split(" ", -1)))).doesNotContain("ErrorReply");
        }
        return client;
    }

    private RespClient root(int member, String command) throws IOException {
        return connect(member, "AUTH root a-long-password", command);
    }

    @Test
    void clientsOfFollowersSurviveFailoverUnlessTheyHadWritesInFlightOrStateOnTheOldLeader() throws Exception {
        RespClient admin = connect(0);
        Eventually.holds(() -> "OK".equals(admin.call("SET", "key", "value")));
        int leader = members.awaitLeader(this::connect);
        admin.call("ACL", "SETUSER", "root", "on", ">a-long-password", "~*", "&*", "+@all");
        root(leader, "ACL SETUSER app on >a-long-password ~app:* &app:* +@all");
        List<Survivor> survivors = List.of(new Survivor((leader + 1) % 3), new Survivor((leader + 2) % 3));

        members.get(leader).pause();
        for (Survivor each : survivors) {
            each.sendRequests();
        }
        members.get(leader).kill();

        for (Survivor each : survivors) {
            each.check();
        }
        RespClient publisher = survivors.getFirst().reader;
        Eventually.holds(() -> List.of("news", 2L).equals(publisher.call("PUBSUB", "NUMSUB", "news")));
        assertThat(publisher.call("PUBLISH", "news", "hello")).isEqualTo(2L);
        for (Survivor each : survivors) {
            assertThat(each.subscriber.receive()).isEqualTo(List.of("message", "news", "hello"));
        }

        // A member without a quorum must not leave its subscribers in silence.
        members.get((leader + 1) % 3).kill();
        assertClosed(survivors.getLast().subscriber);
    }

    private static void assertClosed(RespClient client) {
        assertThatThrownBy(client::receive).isInstanceOf(EOFException.class);
    }

    private final class Survivor {
        private final RespClient subscriber;
        private final RespClient reader;
        private final RespClient writer;
        private final RespClient watcher;
        private final RespClient idle;
        private final RespClient observer;

        Survivor(int member) throws IOException {
            observer = root(member, "PING");
            subscriber = root(member, "SUBSCRIBE news");
            reader = root(member, "GET key");
            writer = root(member, "GET key");
            watcher = root(member, "WATCH key");
            idle = connect(
                    member,
                    "AUTH root a-long-password",
                    "GET key",
                    "HELLO 2 AUTH app a-long-password SETNAME pooled",
                    "SELECT 3",
                    "SET app:a 1");
            assertThat(idle.call("AUTH", "root", "wrong")).asString().contains("WRONGPASS");
            assertThat(idle.call("SUBSCRIBE", "news")).asString().contains("NOPERM");
        }

        /** Returns when the member has forwarded them. */
        void sendRequests() throws IOException {
            reader.send("GET", "key");
            reader.flush();
            writer.send("INCR", "counter");
            writer.flush();
            // The member keeps the 22 and 27 bytes of these requests until they are answered.
            Eventually.holds(() -> observer.call("CLIENT", "LIST") instanceof String list
                    && list.contains("tot-mem=22 ")
                    && list.contains("tot-mem=27 "));
        }

        void check() throws IOException {
            assertThat(reader.receive()).isEqualTo("value");
            assertClosed(writer);
            assertClosed(watcher);
            assertThat(idle.call("GET", "app:a")).isEqualTo("1");
            assertThat(idle.call("GET", "key")).asString().contains("NOPERM");
            assertThat(idle.call("CLIENT", "GETNAME")).isEqualTo("pooled");
        }
    }
}
