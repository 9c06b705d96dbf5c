/**
 * The application of {@code IncidentUpgradeTest}. The same classes run on the previous release and
 * on the current code, so they use only what both have.
 */
package incident;
