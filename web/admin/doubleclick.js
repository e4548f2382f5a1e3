// Makes a double click count as one click on the operators' pages and in the demo. The second click would repeat or
// undo a fast request, or hit a control that has just appeared, such as "Pause sending" in place of "Resume sending".
addEventListener('click', (event) => {
  const isControl = event.target instanceof Element && event.target.closest('button, dialog label:has([type=checkbox])');
  if (event.detail < 2 || !isControl) return;

  event.preventDefault();
  event.stopPropagation();
}, { capture: true });
