package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.process.ClusterProcesses;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member that starts with a wrong certificate receives no data, and the error explains the fix. */
@Tag("nightly")
@Timeout(value = 300, unit = TimeUnit.SECONDS)
class ClusterCertificateTest {
    private static final int WRONG = 0;
    private static final String ADVICE = "signed by a CA in the tls.primary_ca of the others";

    @TempDir
    static Path folder;

    private static ClusterProcesses members;

    @BeforeAll
    static void start() throws Exception {
        TestCertificateAuthority own = new TestCertificateAuthority(Files.createDirectory(folder.resolve("own")));
        own.issue("member", Duration.ofDays(1), "127.0.0.1");
        own.issue("elsewhere", Duration.ofDays(1), "127.0.0.2");
        new TestCertificateAuthority(Files.createDirectory(folder.resolve("other")))
                .issue("member", Duration.ofDays(1), "127.0.0.1");
        members = new ClusterProcesses(folder, tls("own/member", "own"));
    }

    private static String[] tls(String certificate, String authority) {
        return new String[] {
            "tls.replication=true",
            "tls.certificate=" + folder.resolve(certificate + ".crt"),
            "tls.key=" + folder.resolve(certificate + ".key"),
            "tls.primary_ca=" + folder.resolve(authority).resolve("ca.crt")
        };
    }

    @AfterAll
    static void stop() {
        members.close();
    }

    @ParameterizedTest
    @CsvSource({"other/member, other", "other/member, own", "own/elsewhere, own"})
    void memberIsRejectedUntilItHasAValidCertificate(String certificate, String authority) {
        members.startMissing();
        members.get(WRONG).kill();
        String value = certificate + " " + authority;
        members.write("a", value);

        members.start(WRONG, List.of(), tls(certificate, authority));

        members.awaitLog(WRONG, ADVICE);
        members.write("b", value);
        assertThat(members.callItself(WRONG, "GET", "a")).isNotEqualTo(value);

        members.get(WRONG).kill();
        members.start(WRONG);
        members.awaitOnAll("a", value);
    }
}
