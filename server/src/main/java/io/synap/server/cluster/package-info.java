/**
 * This server as a member of a cluster. Start with {@code Membership}. {@code MemberCopy} copies the data before a server votes, and
 * {@code Comparison} finds members whose data differs.
 */
@NullMarked
package io.synap.server.cluster;

import org.jspecify.annotations.NullMarked;
