/**
 * The application whose open runs the releases' fixtures hold, on the current API. It finishes the
 * runs of every release, and starts the runs of the next release's fixtures.
 *
 * <p>Change it only as a user with open runs could: journals store its step names and class names.
 */
package shop;
