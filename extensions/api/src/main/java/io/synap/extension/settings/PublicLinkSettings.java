package io.synap.extension.settings;

import java.time.Duration;

/**
 * The settings for links that the server generates. Immutable.
 *
 * @param publicUrl the server's external base URL without a trailing slash, or empty
 * @param sharing whether share links can be created and opened
 * @param shareLifeMax the maximum lifetime of a share link
 */
public record PublicLinkSettings(String publicUrl, boolean sharing, Duration shareLifeMax) {}
