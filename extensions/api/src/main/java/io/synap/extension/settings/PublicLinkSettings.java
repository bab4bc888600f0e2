package io.synap.extension.settings;

import java.time.Duration;

/**
 * The links that the server returns. Immutable.
 *
 * @param publicUrl at which people reach the server, without a slash at its end; empty if it is not set
 * @param sharing whether share links can be created and opened
 * @param shareLifeMax the longest time for which a share link can be created
 */
public record PublicLinkSettings(String publicUrl, boolean sharing, Duration shareLifeMax) {}
