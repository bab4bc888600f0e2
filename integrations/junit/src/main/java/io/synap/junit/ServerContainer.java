package io.synap.junit;

import java.util.ArrayList;
import java.util.List;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

/** Runs the server with Testcontainers, which also removes the container if the JVM dies. Stateless. */
final class ServerContainer {
    private static final int HTTP_PORT = 15500;
    private static final int RESP_PORT = 6380;

    private ServerContainer() {}

    static RunningServer start(String image, List<String> arguments) {
        List<String> command = new ArrayList<>(arguments);
        command.addAll(List.of("--set", "http.port=" + HTTP_PORT, "--set", "resp.port=" + RESP_PORT));
        GenericContainer<?> container = new GenericContainer<>(image);
        container.setCommand(command.toArray(String[]::new));
        // The image listens on all addresses, which otherwise needs an account.
        container.addEnv("SYNAP_AUTH_ENABLED", "false");
        container.addExposedPorts(HTTP_PORT, RESP_PORT);
        container.setWaitStrategy(Wait.forHttp("/health/ready").forPort(HTTP_PORT));
        container.start();
        return new RunningServer(
                container.getHost(),
                container.getMappedPort(HTTP_PORT),
                container.getMappedPort(RESP_PORT),
                container::stop);
    }
}
