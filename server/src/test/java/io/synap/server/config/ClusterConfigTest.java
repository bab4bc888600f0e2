package io.synap.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.raft.AdvertisedAddress;
import io.synap.replication.replica.ClientPorts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ClusterConfigTest {
    @ParameterizedTest
    @CsvSource({
        "host=auto, 6380, db1:6380",
        "host=db1.example.com, 6380, db1.example.com:6380",
        "host=fd00::1, 6380, [fd00::1]:6380",
        "resp_port=30380, 6380, db1:30380",
        "resp_port=30380, 0, db1:0"
    })
    void advertisedAddressDefaultsToTheRaftHostAndTheListenPort(String setting, int listenPort, String expected) {
        assertThat(advertised(setting)
                        .withDefaults("db1", new ClientPorts(15500, listenPort))
                        .resp())
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "db1:6380", "redis://db1", "two words", "$(POD).synap"})
    void hostThatNoClientCanUseIsRefused(String host) {
        assertThatThrownBy(() -> advertised("host=" + host)).hasMessageContaining("cluster.advertised_host");
    }

    private static AdvertisedAddress advertised(String setting) {
        return SynapConfig.load(null, Map.of(), List.of("cluster.advertised_" + setting))
                .cluster()
                .advertisedAddress();
    }
}
