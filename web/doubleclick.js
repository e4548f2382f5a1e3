// Makes a double click count as one click on the operators' pages. The first click may put something else under the
// pointer: a dialog's button or checkbox, "Pause sending" in place of "Resume sending", or the key's "Remove".
addEventListener('click', (event) => {
  const isControl = event.target instanceof Element && event.target.closest('button, dialog label:has([type=checkbox])');
  if (event.detail < 2 || !isControl) return;

  event.preventDefault();
  event.stopPropagation();
}, { capture: true });
