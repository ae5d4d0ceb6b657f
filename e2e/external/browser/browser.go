//go:build e2e

package browser

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/heapprofiler"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"deliverystat/e2e/external/broker"
)

// toolbarFeatures render parts of Chromium's own window, also in headless mode. They take over half of the CPU time of
// a start. Chromium ignores the names that it does not know.
const toolbarFeatures = "WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup," +
	"PreloadTopChromeWebUI,InitialWebUI,WebUIReloadButton"

// patience bounds each action in the browser.
const patience = 2 * time.Minute

// settled is a promise that the page's transitions have ended.
const settled = `Promise.allSettled(document.getAnimations().map((a) => a.finished)).then(() => true)`

// Page is a page in a browser of its own.
type Page struct {
	ctx context.Context //nolint:containedctx // chromedp keeps the browser in it
	end func()

	mu       sync.Mutex
	problems []string
}

// Open starts a browser and opens url in it. Close ends it.
func Open(ctx context.Context, url string) (*Page, error) {
	path, err := executable()
	if err != nil {
		return nil, err
	}
	temporary, err := os.MkdirTemp("", "deliverystat-browser-") // Chromium leaves files in its own
	if err != nil {
		return nil, fmt.Errorf("making a folder for Chromium: %w", err)
	}
	allocator, endAllocator := chromedp.NewExecAllocator(ctx, chromedp.ExecPath(path), chromedp.Headless, chromedp.NoSandbox,
		chromedp.Flag("disable-background-networking", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("disable-features", toolbarFeatures), chromedp.Flag("lang", "en-GB"), chromedp.Env("TMPDIR="+temporary))
	tab, endTab := chromedp.NewContext(allocator)
	p := &Page{ctx: tab, end: func() { endTab(); endAllocator(); _ = os.RemoveAll(temporary) }}
	if err := chromedp.Listen(tab, p.listen); err != nil {
		p.Close()
		return nil, fmt.Errorf("starting Chromium: %w", err)
	}
	if err := p.Go(url); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

func executable() (string, error) {
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", errors.New("no Chromium: install the package chromium")
}

// Close ends the browser.
func (p *Page) Close() { p.end() }

// listen records the page's exceptions and console errors.
func (p *Page) listen(event any) {
	problem := ""
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		problem = e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			problem += " " + e.ExceptionDetails.Exception.Description
		}
	case *runtime.EventConsoleAPICalled:
		if e.Type == "error" {
			b, _ := json.Marshal(e.Args)
			problem = "console: " + string(b)
		}
	}
	if problem != "" {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.problems = append(p.problems, problem)
	}
}

// Problems returns the exceptions and errors that the page reported. Rejected requests are not included.
func (p *Page) Problems() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.problems
}

func run[T any](p *Page, doing string, action chromedp.Action[T]) (T, error) {
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	v, err := chromedp.Run(ctx, action)
	if err != nil {
		return v, fmt.Errorf("%s in Chromium: %w", doing, err)
	}
	return v, nil
}

// Go opens url.
func (p *Page) Go(url string) error {
	_, err := run(p, "opening "+url, chromedp.Navigate(url))
	return err
}

// Before runs a script in each page that is opened from now on, before those of the page.
func (p *Page) Before(script string) error {
	_, err := call(p, "preparing pages", page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: script})
	return err
}

// Eval evaluates an expression, which may be a promise.
func Eval[T any](p *Page, expression string) (T, error) {
	return run(p, "evaluating "+expression[:min(len(expression), 200)], chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
}

// Type types keys into what has the focus. As on a keyboard, a key whose keydown the page handles writes
// nothing; chromedp.KeyEvent would send its character regardless.
func (p *Page) Type(keys string) error {
	for _, key := range keys {
		events := kb.Encode(key)
		if len(events) == 3 { // down, character and up
			events[0].Text, events[0].UnmodifiedText = events[1].Text, events[1].UnmodifiedText
			events = slices.Delete(events, 1, 2)
		}
		for _, event := range events {
			if _, err := call(p, "typing", input.DispatchKeyEvent, *event); err != nil {
				return err
			}
		}
	}
	return nil
}

// Point moves the mouse to a position in the viewport.
func (p *Page) Point(x, y float64) error {
	_, err := run(p, "moving the mouse", chromedp.MouseEvent(chromedp.MouseMoved, x, y))
	return err
}

// Click clicks at a position in the viewport, with or without the Shift key.
func (p *Page) Click(x, y float64, shift bool) error {
	modifier := map[bool]chromedp.Modifier{true: chromedp.ModifierShift, false: chromedp.ModifierNone}[shift]
	_, err := run(p, "clicking", chromedp.MouseClickXY(x, y, chromedp.ButtonModifiers(modifier)))
	return err
}

// Size sets the viewport size in CSS pixels.
func (p *Page) Size(width, height int64) error {
	_, err := run(p, "sizing", chromedp.EmulateViewport(width, height))
	return err
}

// Dark sets whether the system prefers dark colours.
func (p *Page) Dark(dark bool) error {
	value := map[bool]string{true: "dark", false: "light"}[dark]
	_, err := call(p, "choosing colours", emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: value}},
	})
	return err
}

// Zone sets the browser's IANA time zone.
func (p *Page) Zone(name string) error {
	_, err := call(p, "setting the time zone", emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: name})
	return err
}

// Allow grants all pages a permission, such as "notifications".
func (p *Page) Allow(permission string) error {
	_, err := call(p, "allowing "+permission, cdpbrowser.SetPermission, cdpbrowser.SetPermissionParams{
		Permission: &cdpbrowser.PermissionDescriptor{Name: permission}, Setting: "granted",
	})
	return err
}

// DownloadTo saves what is downloaded in dir. A file gets its name when it is complete.
func (p *Page) DownloadTo(dir string) error {
	_, err := call(p, "allowing downloads", cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir})
	return err
}

// HeapBytes collects garbage and returns how much the scripts of the page use.
func (p *Page) HeapBytes() (int64, error) {
	if _, err := call(p, "collecting garbage", heapprofiler.CollectGarbage, cdp.Empty{}); err != nil {
		return 0, err
	}
	usage, err := call(p, "measuring the heap", runtime.GetHeapUsage, cdp.Empty{})
	return int64(usage.UsedSize), err
}

// Screenshot keeps a picture of the window, once nothing moves, as
// e2e/.cache/board/NAME.png.
func (p *Page) Screenshot(name string) error {
	if _, err := Eval[bool](p, settled); err != nil {
		return err
	}
	cache, err := broker.CacheDir()
	if err != nil {
		return err
	}
	dir := filepath.Join(cache, "board")
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("making the folder of screenshots: %w", err)
	}
	// For a picture of the whole page, Chromium would resize the window, which changes the page under test.
	picture, err := call(p, "taking a screenshot", page.CaptureScreenshot, page.CaptureScreenshotParams{})
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, name+".png"), picture.Data, 0o600); err != nil {
		return fmt.Errorf("keeping a screenshot: %w", err)
	}
	return nil
}

func call[P, R any](p *Page, doing string, command cdp.Command[P, R], params P) (R, error) {
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	result, err := chromedp.Call(ctx, command, params)
	if err != nil {
		return result, fmt.Errorf("%s in Chromium: %w", doing, err)
	}
	return result, nil
}
