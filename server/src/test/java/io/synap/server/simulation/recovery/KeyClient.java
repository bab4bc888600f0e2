package io.synap.server.simulation.recovery;

import java.io.IOException;

/** Uses the version of a key as a fencing token. Confined to one simulated thread at a time. */
final class KeyClient implements NumberClient {
    private final String key;
    private final NumberSeries versions;

    KeyClient(String key) {
        this.key = key;
        versions = new NumberSeries("the version of " + key);
    }

    @Override
    public void write(CommandConnection connection) throws IOException {
        versions.requireHigher(connection
                .call("kv.set", "'key':'" + key + "','value':'holder'")
                .required("version")
                .asLong());
    }
}
