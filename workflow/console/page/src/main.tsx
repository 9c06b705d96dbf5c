import { render } from 'preact';
import { App } from './app';
import { applySettings } from './settings';
import './style/page.css';

applySettings();
render(<App />, document.getElementById('app')!);
