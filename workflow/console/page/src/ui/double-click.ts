/** The buttons that act without a further confirmation, or that close a dialog. */
const ACTING = 'button.primary, button.danger, dialog footer button, .answer button';

/** Ignores the second click of a double click. It would repeat an action, or hit a button that the first click has put there. */
export function ignoreSecondClick(event: MouseEvent): void {
  if (event.detail > 1 && event.target instanceof Element && event.target.closest(ACTING) !== null) {
    event.preventDefault();
    event.stopPropagation();
  }
}
