import { render } from 'preact';
import { App } from './app';
import { applySettings } from './settings';
import './style/page.css';
import { ignoreSecondClick } from './ui/double-click';

document.addEventListener('click', ignoreSecondClick, { capture: true });
applySettings();
render(<App />, document.getElementById('app')!);
