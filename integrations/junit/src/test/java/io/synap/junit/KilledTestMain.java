package io.synap.junit;

import java.io.IOException;
import java.io.OutputStream;

/** Starts and uses a server, and then waits to be killed. */
public final class KilledTestMain {
    private KilledTestMain() {}

    public static void main(String[] arguments) throws IOException {
        try (SynapTestServer server = SynapTestServer.start()) {
            server.client().kv().blocking().set("user", "Ann");
            System.out.println(server.respPort());
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
